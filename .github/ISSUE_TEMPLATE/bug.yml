name: Bug report
description: Keyhold does not do what the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        Do not report a vulnerability here. Use *Security*, *Report a vulnerability* instead.
        Remove tokens, keys and config values from everything that you paste.
  - type: textarea
    id: result
    attributes:
      label: What happened, and what did you expect?
      description: Say first if a write was lost, or if two clients held one lock.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: >-
        Commands or a short program, if possible against `keyhold dev`. For a failing test, give the
        commit and the replay command that the test printed.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Of the nodes (`keyhold --version`), the SDK and Node.js.
    validations:
      required: true
  - type: textarea
    id: deployment
    attributes:
      label: Deployment
      description: The number of nodes, how they run, any proxy, and the settings that you changed.
  - type: textarea
    id: logs
    attributes:
      label: Diagnostics
      description: The output of `keyhold doctor`, and each node's log from that time.
      render: text
