name: Feature request
description: A task is hard or impossible with Keyhold.
labels: [enhancement]
body:
  - type: textarea
    id: task
    attributes:
      label: What are you trying to do?
      description: Describe the task and its scale, such as the number of clients, keys or locks.
    validations:
      required: true
  - type: textarea
    id: today
    attributes:
      label: What have you tried?
      description: Name the closest existing feature, and where it falls short.
    validations:
      required: true
  - type: textarea
    id: suggestion
    attributes:
      label: What would you change?
      description: Programs and data of earlier releases must keep working.
