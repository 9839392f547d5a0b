using System.Diagnostics.Metrics;
using BloomCoin.Chain;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace BloomCoin.Node.Hosting;

/// <summary>Serves metrics at /metrics, and sends metrics and traces to a collector if one is configured.</summary>
internal static class Telemetry
{
    /// <summary>The meters of the node, of Orleans and of the .NET runtime.</summary>
    private static readonly string[] Meters = [Instrumentation.Name, "Microsoft.Orleans", "System.Runtime"];

    /// <summary>The activity sources of the node and of Orleans' grain calls.</summary>
    private static readonly string[] Sources = [Instrumentation.Name, "Microsoft.Orleans.*"];

    public static void AddBloomTelemetry(this WebApplicationBuilder builder, TelemetryOptions options, ChainParameters parameters, SiloRoles roles)
    {
        var telemetry = builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService("bloomcoin", serviceVersion: typeof(Telemetry).Assembly.GetName().Version!.ToString(3)))
            .WithMetrics(metrics => metrics.AddMeter(Meters).AddPrometheusExporter());
        if (options.Otlp is not null) builder.AddOtlp(telemetry, options);

        builder.Services.AddSingleton(services => new NodeMetrics(services.GetRequiredService<IMeterFactory>(), parameters, roles));
        builder.Services.AddSingleton<IHealthCheckPublisher>(services => services.GetRequiredService<NodeMetrics>());
        builder.Services.Configure<HealthCheckPublisherOptions>(publisher => (publisher.Delay, publisher.Period) = (TimeSpan.FromSeconds(1), NodeMetrics.Period));
    }

    /// <summary>Maps /metrics and adds the metrics of the process.</summary>
    public static void MapBloomMetrics(this WebApplication application)
    {
        application.MapPrometheusScrapingEndpoint("/metrics");
        ProcessMetrics.Add(application.Services.GetRequiredService<IMeterFactory>());
    }

    private static void AddOtlp(this WebApplicationBuilder builder, OpenTelemetryBuilder telemetry, TelemetryOptions options)
    {
        telemetry
            .WithMetrics(metrics => metrics.AddOtlpExporter(exporter => Configure(exporter, options, "v1/metrics")))
            .WithTracing(tracing => tracing
                .AddSource(Sources)
                .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(options.SampleRatio)))
                .AddOtlpExporter(exporter => Configure(exporter, options, "v1/traces")));
        builder.UseOrleans(silo => silo.AddActivityPropagation());
    }

    /// <summary>
    /// Configures the exporter. The path must be part of the address, because the exporter appends it only to an address from the environment.
    /// </summary>
    private static void Configure(OtlpExporterOptions exporter, TelemetryOptions options, string path)
    {
        var address = new Uri(options.Otlp!);
        exporter.Protocol = options.Protocol == OtlpProtocol.Grpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
        exporter.Endpoint = options.Protocol == OtlpProtocol.Grpc ? address : new Uri($"{address.AbsoluteUri.TrimEnd('/')}/{path}");
    }
}

/// <summary>Logs to standard output, as text or as one JSON object per line. Times are in UTC.</summary>
internal static class ConsoleLog
{
    private const string TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";

    public static void AddBloomConsole(this ILoggingBuilder logging, LoggingOptions options)
    {
        logging.ClearProviders();
        if (options.Json)
        {
            logging.Configure(factory => factory.ActivityTrackingOptions = ActivityTrackingOptions.TraceId | ActivityTrackingOptions.SpanId);
            logging.AddJsonConsole(console => (console.TimestampFormat, console.UseUtcTimestamp, console.IncludeScopes) = (TimestampFormat, true, true));
        }
        else
        {
            logging.AddSimpleConsole(console => (console.TimestampFormat, console.UseUtcTimestamp, console.SingleLine) = (TimestampFormat + " ", true, true));
        }
    }
}
