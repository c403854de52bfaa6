using System.CommandLine;
using Microsoft.Extensions.Logging;
using Moldau.Broker;
using Moldau.Broker.Configuration;
using Moldau.Commands.Storage;
using Moldau.Hosting;
using Moldau.Operations.Formats;
using Moldau.Output;
using Moldau.Runtime.Files;
using Moldau.ServiceSupport.Providers;
using Moldau.Starting;
using Moldau.Starting.Images;

namespace Moldau.Commands;

/// <summary><c>moldau start</c>.</summary>
internal static class StartCommand
{
    private static readonly Option<string?> Config = new("--config")
    {
        Description = "A properties file as for Apache Kafka, with the same keys and defaults. 'moldau config docs' explains them.",
        HelpName = "FILE",
    };

    private static readonly Option<string?> Data = new("--data")
    {
        Description = $"The data directory; overrides log.dirs. Default without --config: {StartSettings.DefaultDataDirectory()}",
        HelpName = "DIR",
    };

    private static readonly Option<string?> Store = new("--store")
    {
        Description =
            "Object storage for tiered storage: a directory, s3://BUCKET/PREFIX (S3-compatible), "
            + "azure://CONTAINER/PREFIX or webhdfs://HOST:PORT/FOLDER; overrides moldau.store. "
            + "Without --config it also keeps a backup there.",
        HelpName = "URL",
    };

    private static readonly Option<string[]> Tables = new("--tables")
    {
        Description =
            "Write topics as Iceberg tables under this warehouse location, a directory or object storage URL; "
            + "overrides moldau.tables.places. Repeatable. See 'moldau table create'.",
        HelpName = "LOCATION",
    };

    private static readonly Option<string?> Listen = new("--listen")
    {
        Description = "The address for clients; overrides listeners. Default without --config: 127.0.0.1:9092",
        HelpName = "HOST:PORT",
    };

    private static readonly Option<string?> Cluster = new("--cluster")
    {
        Description =
            "The addresses for clients of all nodes of a cluster, in the same order on each node. "
            + "The first three form the KRaft quorum and also use their port + 10000.",
        HelpName = "HOST:PORT,...",
    };

    private static readonly Option<int?> Node = new("--node")
    {
        Description = "The number of this node in --cluster, from 1.",
        HelpName = "N",
    };

    private static readonly Option<string?> Metrics = new("--metrics")
    {
        Description =
            "Serve metrics for Prometheus and health over HTTP: a port on this machine, or HOST:PORT; overrides moldau.metrics.listener.",
        HelpName = "HOST:PORT",
    };

    private static readonly Option<string?> WebConsole = new("--console")
    {
        Description =
            "Serve the web console on this port, to browsers on this machine, or at https://0.0.0.0:8443 with authentication; "
            + "overrides moldau.console.listener.",
        HelpName = "PORT",
    };

    private static readonly Option<string?> Registry = new("--registry")
    {
        Description =
            "Serve the schema registry on this port, to clients on this machine, or at https://0.0.0.0:8081 with authentication; "
            + "overrides moldau.registry.listener.",
        HelpName = "PORT",
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a configuration key; overrides the file. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<string[]> Default = new("--default")
    {
        Description = "Set a configuration key that nothing else sets. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<bool> KafkaEnv = new("--kafka-env")
    {
        Description =
            $"Read the KAFKA_* variables of the images apache/kafka, confluentinc/cp-kafka and bitnami/kafka. Moldau's image does, "
            + $"with {KafkaEnvironment.Switch}=true.",
    };

    private static readonly Option<bool> PrintConfig = new("--print-config")
    {
        Description = "Print the keys that the options, the file and the variables set, as a properties file with its secrets, and exit.",
    };

    public static readonly Option<LogLevel> Level = LogLevelOption.Create(LogLevel.Information);

    public static readonly Option<LogFormat> Format = new("--log-format")
    {
        Description = "How to write the log: text, or json with an object on each line.",
        HelpName = "FORMAT",
        DefaultValueFactory = _ => LogFormat.Text,
    };

    private static readonly Option<bool> Quiet = new("--quiet", "-q") { Description = "Print only the log." };

    public static Command Create()
    {
        var command = new Command("start", "Run a node: a broker and controller in one process.")
        {
            Config,
            Data,
            Store,
            Tables,
            Listen,
            Cluster,
            Node,
            Metrics,
            WebConsole,
            Registry,
            Set,
            Default,
            KafkaEnv,
            PrintConfig,
            Level,
            Format,
            Quiet,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples(
            "moldau start",
            "moldau start --data /var/lib/moldau --set num.partitions=3",
            "moldau start --listen 0.0.0.0:9092 --set advertised.listeners=PLAINTEXT://broker1.example:9092",
            "moldau start --config server.properties",
            "moldau start --store s3://bucket/prod",
            "moldau start --tables s3://bucket/lake",
            "moldau start --metrics 9404",
            "moldau start --console 8080 --registry 8081",
            "moldau start --node 1 --cluster 127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094"
        );
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        CodePreloading.Begin();
        var files = new PhysicalFileSystem();
        var sources = new HostConfigSources();
        var image = ImageDefaults.Read(sources);
        bool lacksMetricsPort = image.IsMetricsPortTaken();
        StartSettings settings = SettingsOf(parsed) with { Image = lacksMetricsPort ? image with { Metrics = null } : image };
        var environment = KafkaEnvironment.OfProcess(parsed.GetValue(KafkaEnv));
        NodeConfiguration configuration = environment?.Load(settings, files) ?? settings.WithVolume(sources).LoadWithRestored(files);
        if (parsed.GetValue(PrintConfig))
            return Print(configuration);
        if (lacksMetricsPort && !configuration.Options.Values.Given.ContainsKey("moldau.metrics.listener"))
            Terminal.Warning($"the node serves no metrics and no health, because {image.Metrics} is in use. Choose a port with --metrics");
        if (image.Directory is not null)
            VolumeChecks.RequireWritable(configuration.Options, sources);
        settings.CreateStoreFolder(configuration.Options);
        if (environment is not null && await environment.FormatAsync(configuration.Options, files, OfflineNode.Scheduler) is { } warning)
            Terminal.Warning(warning);
        return await NodeRun.RunAsync(
            configuration,
            environment?.ScramUsers ?? [],
            parsed.GetValue(Level),
            parsed.GetValue(Format),
            parsed.GetValue(Quiet)
        );
    }

    private static int Print(NodeConfiguration configuration)
    {
        foreach (string warning in configuration.Warnings)
            Terminal.Warning(warning);
        Console.Out.Write(PropertiesLines.Of(configuration.Options.FileValues().OrderBy(static each => each.Key, StringComparer.Ordinal)));
        return ExitCode.Success;
    }

    private static StartSettings SettingsOf(ParseResult parsed) =>
        new(parsed.GetValue(Config), parsed.GetValue(Data), parsed.GetValue(Listen), KeyValueParser.ForNode(parsed.GetValue(Set)))
        {
            Store = parsed.GetValue(Store),
            Tables = parsed.GetValue(Tables)!,
            Cluster = parsed.GetValue(Cluster),
            Node = parsed.GetValue(Node),
            Metrics = parsed.GetValue(Metrics),
            WebConsole = parsed.GetValue(WebConsole),
            Registry = parsed.GetValue(Registry),
            Defaults = KeyValueParser.ParseAll(Default.Name, KeyValueParser.ForNode(parsed.GetValue(Default))),
        };
}
