version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: monthly
    groups:
      # Packages of one product must have the same version.
      orleans:
        patterns: ["Microsoft.Orleans.*"]
      opentelemetry:
        patterns: ["OpenTelemetry.*"]
      others:
        patterns: ["*"]
        update-types: [minor, patch]
  - package-ecosystem: npm
    directories: [/.ci/lint, /.ci/clients]
    schedule:
      interval: monthly
    groups:
      lint:
        patterns: ["*"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
