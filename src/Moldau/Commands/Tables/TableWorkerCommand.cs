using System.CommandLine;
using System.Net;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Broker.Metrics;
using Moldau.Broker.Node.Monitoring;
using Moldau.Configuration;
using Moldau.Hosting;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Registries;
using Moldau.Runtime;
using Moldau.ServiceSupport.Providers;
using Moldau.Starting;
using Moldau.Starting.Tables;
using Moldau.Web;

namespace Moldau.Commands.Tables;

/// <summary><c>moldau table worker</c>.</summary>
internal static class TableWorkerCommand
{
    private static readonly Option<string[]> Places = new("--tables")
    {
        Description =
            "A warehouse location: a directory or object storage URL under which tables may be written; overrides moldau.tables.places. Repeatable.",
        HelpName = "LOCATION",
    };

    private static readonly Option<string?> Config = new("--config")
    {
        Description = "A properties file with the keys moldau.tables.*, as for a node.",
        HelpName = "FILE",
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a key moldau.tables.*; overrides the file. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<string?> Name = new("--name")
    {
        Description = "The name of the worker in the status of its tables. Default: the host and the id of the process.",
        HelpName = "NAME",
    };

    private static readonly Option<string?> Metrics = new("--metrics")
    {
        Description = "Serve metrics for Prometheus over HTTP: a port on this machine, or HOST:PORT.",
        HelpName = "HOST:PORT",
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("worker", "Write and maintain the tables of a Moldau or Apache Kafka cluster. Workers share the tables.")
                {
                    Places,
                    Config,
                    Set,
                    Name,
                    Metrics,
                    StartCommand.Level,
                    StartCommand.Format,
                },
                RunAsync,
                // A wrong setting is reported first.
                connects: static _ => false,
                clientId: "moldau-tables"
            )
            .WithExamples(
                "moldau table worker --tables lake",
                "moldau table worker --tables s3://bucket/lake --bootstrap broker1.example:9092 --metrics 9405",
                "moldau table worker --config tables.properties --profile production"
            );

    private static async Task<int> RunAsync(Session session)
    {
        ParseResult parsed = session.Parsed;
        if (session.Json)
            throw new UsageException($"a worker has no result for {Session.JsonOption.Name}. For its log, use --log-format json");
        string name = parsed.GetValue(Name)?.Trim() ?? $"{Dns.GetHostName()}-{Environment.ProcessId}";
        if (name.Length == 0)
            throw new UsageException($"{Name.Name}: the name is empty");
        TableOptions options = Load(parsed);
        using var loggers = new LineLogger(
            parsed.GetValue(StartCommand.Level),
            session.Time,
            Console.Error,
            parsed.GetValue(StartCommand.Format)
        );
        using TelemetryExport? telemetry = TelemetryExport.IsWanted ? new TelemetryExport() : null;
        TableService service = await TableService.PrepareAsync(
            options,
            name,
            session.Time,
            loggers,
            RegistryProperties.Find(session.Properties)
        );
        using var metrics = new NodeMetrics();
        metrics.AddForScrapes(service.Metrics);
        await using IAsyncDisposable? server = Serve(session, metrics, loggers.CreateLogger("Moldau"));
        await session.Client.ConnectAsync(session.Cancellation);
        Console.Out.WriteLine(Terminal.Printable($"The worker {name} writes tables below {string.Join(", ", options.Places)}"));
        Console.Out.WriteLine("Stop it with Ctrl+C.");
        await service.RunAsync(session.Options, session.Cancellation);
        return ExitCode.Success;
    }

    /// <summary>Reads and validates the keys of a worker that runs without a node. One warning lists all other keys.</summary>
    /// <exception cref="ConfigException">A key is invalid.</exception>
    internal static NodeConfiguration LoadKeys(string? fileText, IEnumerable<KeyValuePair<string, string>> sets)
    {
        ILookup<bool, KeyValuePair<string, string>> byUse = (fileText is null ? [] : NodeConfiguration.ParseFile(fileText))
            .Concat(sets)
            .ToLookup(static pair =>
                BuiltInServices.Tables.Owns(pair.Key) || pair.Key.StartsWith(NodeKeys.ConfigProviders.Name, StringComparison.Ordinal)
            );
        NodeConfiguration loaded = NodeConfiguration.Load(null, byUse[true], new HostConfigSources(), [BuiltInServices.Tables]);
        string ignored = string.Join(", ", byUse[false].Select(static pair => pair.Key).Distinct().Order(StringComparer.Ordinal));
        return ignored.Length == 0
            ? loaded
            : loaded with
            {
                Warnings = [.. loaded.Warnings, $"a worker reads only the keys {TableKeys.Prefix}*, and ignores {ignored}"],
            };
    }

    private static TableOptions Load(ParseResult parsed)
    {
        List<KeyValuePair<string, string>> sets = parsed.GetValue(Places) is [_, ..] places ? [TablePlaces.SettingOf(places)] : [];
        sets.AddRange(KeyValueParser.ForNode(parsed.GetValue(Set)).Select(NodeConfiguration.ParseSet));
        string? file = parsed.GetValue(Config) is { } path ? StartSettings.ReadFile(path) : null;
        NodeConfiguration configuration = LoadKeys(file, sets);
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        return TableOptions.Find(configuration.Options.Values)
            ?? throw new UsageException($"give --tables LOCATION, or --config with a file that sets {TableKeys.Places.Name}");
    }

    private static IAsyncDisposable? Serve(Session session, NodeMetrics metrics, ILogger logger)
    {
        if (session.Parsed.GetValue(Metrics) is not { } text)
            return null;
        if (!HttpAddress.TryParse(text, out HttpAddress? address))
            throw new UsageException($"{Metrics.Name} {text}: expected a port, for this machine only, or HOST:PORT");
        IScheduler scheduler = session.Client.Scheduler;
        var monitor = new NodeMonitor(metrics, static _ => [], static () => Task.CompletedTask, scheduler);
        return MonitoringServer.Start(monitor, WebAddress.Listen(address!.Host, address.Port), scheduler, logger);
    }
}
