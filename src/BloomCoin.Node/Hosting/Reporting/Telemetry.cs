using System.Diagnostics;
using System.Diagnostics.Metrics;
using BloomCoin.Chain;
using BloomCoin.Grains;
using BloomCoin.Node.Configuration;
using BloomCoin.Peering;
using BloomCoin.Web.Limits;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging.Console;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace BloomCoin.Node.Hosting;

/// <summary>Serves metrics at /metrics, and sends metrics, traces and the log to a collector if one is configured.</summary>
internal static class Telemetry
{
    /// <summary>The most time series of one instrument. OpenTelemetry reserves memory for all of them, by default 150 KB for each instrument.</summary>
    // A node has about 300 series in all. Tests: LabelTests, KindCountsTests, ScrapedNodeTests.
    private const int MaxSeries = 100;

    /// <summary>The same for Orleans' instruments of messages, some of which have series for each other silo.</summary>
    private const int MaxMessagingSeries = 250;

    /// <summary>The meters of the node, of Orleans and of the .NET runtime.</summary>
    private static readonly string[] Meters = [Instrumentation.Name, "Microsoft.Orleans", "System.Runtime"];

    /// <summary>The activity sources of the node and of Orleans' grain calls.</summary>
    private static readonly string[] Sources = [Instrumentation.Name, "Microsoft.Orleans.*"];

    public static void AddBloomTelemetry(this WebApplicationBuilder builder, TelemetryOptions options, ChainParameters parameters, SiloRoles roles, string? silo)
    {
        var telemetry = builder.Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService("bloomcoin", serviceVersion: typeof(Telemetry).Assembly.GetName().Version!.ToString(3), serviceInstanceId: silo))
            .WithMetrics(metrics => metrics.AddMeter(Meters).AddPrometheusExporter());
        builder.Services.ConfigureOpenTelemetryMeterProvider((services, metrics) => AddLimits(metrics, services.GetRequiredService<IMeterFactory>()));
        if (options.NamesFromEnvironment) telemetry.ConfigureResource(resource => resource.AddEnvironmentVariableDetector());
        if (options.Otlp is not null) builder.AddOtlp(telemetry, options);

        builder.Services.AddSingleton(services => ActivatorUtilities.CreateInstance<NodeMetrics>(services, parameters, roles));
        builder.Services.AddSingleton<IHealthCheckPublisher>(services => services.GetRequiredService<NodeMetrics>());
        builder.Services.Configure<HealthCheckPublisherOptions>(publisher => (publisher.Delay, publisher.Period) = (TimeSpan.FromSeconds(1), NodeMetrics.Period));
    }

    /// <summary>Maps /metrics and adds the metrics of the process.</summary>
    public static void MapBloomMetrics(this WebApplication application)
    {
        application.MapPrometheusScrapingEndpoint("/metrics").AsShort();
        ProcessMetrics.Add(application.Services.GetRequiredService<IMeterFactory>());
    }

    /// <summary>Bounds each instrument, and leaves out those of other hosts in this process, whose meters have the same names.</summary>
    private static void AddLimits(MeterProviderBuilder metrics, IMeterFactory own) => metrics.AddView(instrument =>
        instrument.Meter.Scope is not null && instrument.Meter.Scope != own ? MetricStreamConfiguration.Drop : new MetricStreamConfiguration
        {
            CardinalityLimit = instrument.Name.StartsWith("orleans-messaging", StringComparison.Ordinal) ? MaxMessagingSeries : MaxSeries,
        });

    private static void AddOtlp(this WebApplicationBuilder builder, OpenTelemetryBuilder telemetry, TelemetryOptions options)
    {
        var exporters = new Exporters(options);
        builder.Services.AddHostedService(services =>
        {
            exporters.Log = services.GetRequiredService<ILogger<CollectorWatch>>();
            return exporters;
        });
        telemetry
            .WithMetrics(metrics => metrics.AddOtlpExporter(exporter => exporters.Configure(exporter, "metrics")))
            .WithLogging(logs => logs.AddOtlpExporter(exporter => exporters.Configure(exporter, "logs")),
                logs => logs.IncludeFormattedMessage = true)
            .WithTracing(tracing => tracing
                .AddSource(Sources)
                .AddAspNetCoreInstrumentation(http => http.Filter = IsTraced)
                .SetSampler(new ParentBasedSampler(new WorkSampler(options.SampleRatio)))
                .AddOtlpExporter(exporter => exporters.Configure(exporter, "traces")));
        builder.UseOrleans(silo => silo.AddActivityPropagation());
    }

    /// <summary>Returns true for requests that change something. Probes, pages and streams of events would bury them.</summary>
    private static bool IsTraced(HttpContext context) => HttpMethods.IsPost(context.Request.Method) || HttpMethods.IsDelete(context.Request.Method);

    /// <summary>Configures the exporters. It is a service only to get the log, which does not exist before its own exporter.</summary>
    private sealed class Exporters(TelemetryOptions options) : IHostedService
    {
        public ILogger? Log { get; set; }

        /// <summary>The address must have the path, which the exporter appends only to an address from the environment.</summary>
        public void Configure(OtlpExporterOptions exporter, string signal)
        {
            var (address, isGrpc) = (new Uri(options.Otlp!), options.Protocol == OtlpProtocol.Grpc);
            exporter.Protocol = isGrpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
            exporter.Endpoint = isGrpc ? address : new Uri($"{address.AbsoluteUri.TrimEnd('/')}/v1/{signal}");
            var own = exporter.HttpClientFactory;
            exporter.HttpClientFactory = () => new CollectorWatch(signal, own, () => Log, TimeProvider.System).CreateExporterClient();
        }

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>
    /// Decides which new traces are recorded: a part of the requests and of the node's own operations. A silo also calls grains and the store from timers,
    /// dozens of times a second, which is not worth a trace.
    /// </summary>
    private sealed class WorkSampler(double ratio) : Sampler
    {
        private readonly TraceIdRatioBasedSampler _part = new(ratio);

        public override SamplingResult ShouldSample(in SamplingParameters samplingParameters) =>
            IsRequest(samplingParameters) || IsOperation(samplingParameters.Name)
                ? _part.ShouldSample(samplingParameters)
                : new(SamplingDecision.Drop);

        /// <summary>Orleans delivers the tick of a grain's timer as a request too.</summary>
        private static bool IsRequest(in SamplingParameters span) =>
            span.Kind == ActivityKind.Server && !span.Name.StartsWith("IGrainTimerInvoker/", StringComparison.Ordinal);

        private static bool IsOperation(string span) => span.StartsWith("bloom.", StringComparison.Ordinal) && !span.StartsWith("bloom.store ", StringComparison.Ordinal);
    }
}

/// <summary>Logs to standard output, as text or as one JSON object per line. Times are in UTC.</summary>
internal static class LogFormat
{
    private const string TimestampFormat = "yyyy-MM-ddTHH:mm:ss.fffZ";

    public static void AddBloomConsole(this ILoggingBuilder logging, LoggingOptions options)
    {
        SelectFormatter(logging, options);
        logging.ClearProviders();
        logging.Services.AddSingleton<ConsoleLog>().AddSingleton<ILoggerProvider>(services => services.GetRequiredService<ConsoleLog>());
    }

    private static void SelectFormatter(ILoggingBuilder logging, LoggingOptions options)
    {
        if (options.Json)
        {
            logging.Configure(factory => factory.ActivityTrackingOptions = ActivityTrackingOptions.TraceId | ActivityTrackingOptions.SpanId);
            logging.AddJsonConsole(console => (console.TimestampFormat, console.UseUtcTimestamp, console.IncludeScopes) = (TimestampFormat, true, true));
            if (!Systemd.HasJournal) return;
            logging.Services.AddSingleton<ConsoleFormatter, JournalFormatter>();
            logging.AddConsole(console => console.FormatterName = nameof(JournalFormatter));
        }
        else if (Systemd.IsWatching)
        {
            logging.AddSystemdConsole();   // the journal adds the time, and reads the level from the start of the line
        }
        else
        {
            logging.AddSimpleConsole(console => (console.TimestampFormat, console.UseUtcTimestamp, console.SingleLine) = (TimestampFormat + " ", true, true));

            // The older console of Windows would print the codes of the colours.
            if (OperatingSystem.IsWindows()) logging.AddSimpleConsole(console => console.ColorBehavior = LoggerColorBehavior.Disabled);
        }
    }
}
