name: Simulation

on:
  schedule:
    - cron: "43 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  # The tests repeat fixed seeds. A failure here prints its story, and the --schedule that repeats it.
  finality:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: Run schedules with new seeds
        run: |
          seed=$(date +%s)
          ./dev simulate finality --schedule combined --runs 5000 --seed "$seed"
          ./dev simulate finality --seed "$seed"
          ./dev simulate procedures --runs 200 --seed "$seed"
