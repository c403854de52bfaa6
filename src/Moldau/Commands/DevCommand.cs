using System.CommandLine;
using Microsoft.Extensions.Logging;
using Moldau.Operations.Formats;
using Moldau.Starting;

namespace Moldau.Commands;

/// <summary><c>moldau dev</c>.</summary>
internal static class DevCommand
{
    private static readonly Option<int> Nodes = new("--nodes")
    {
        Description = $"The number of nodes, up to {DevSettings.NodesMax}.",
        HelpName = "N",
        DefaultValueFactory = static _ => 1,
    };

    private static readonly Option<string?> Data = new("--data")
    {
        Description =
            "The directory for the data of all nodes. Default: one for each number of nodes, in the user's local application data.",
        HelpName = "DIR",
    };

    private static readonly Option<string> Listen = new("--listen")
    {
        Description = "The address of the first node. The others use the ports after it.",
        HelpName = "HOST:PORT",
        DefaultValueFactory = static _ => "127.0.0.1:9092",
    };

    private static readonly Option<int?> Metrics = new("--metrics")
    {
        Description = "Serve metrics for Prometheus and health over HTTP: the port of the first node. The others use the ports after it.",
        HelpName = "PORT",
    };

    private static readonly Option<int?> Connect = new("--connect")
    {
        Description =
            "Run a Kafka Connect worker with its REST API at this port. Its connectors may use the files below the current directory.",
        HelpName = "PORT",
    };

    private static readonly Option<int?> WebConsole = new("--console")
    {
        Description = "Serve the web console on this port. It shows the connectors of --connect, and changes the schemas of --registry.",
        HelpName = "PORT",
    };

    private static readonly Option<int?> Registry = new("--registry")
    {
        Description = "Serve the schema registry on this port.",
        HelpName = "PORT",
    };

    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "Set a configuration key of all nodes. Repeatable.",
        HelpName = "KEY=VALUE",
    };

    private static readonly Option<string[]> Files = new("--file", "-f")
    {
        Description = "A file or folder of 'moldau apply', whose topics and other resources the cluster gets. Repeatable.",
        HelpName = "PATH",
    };

    private static readonly Option<LogLevel> Level = LogLevelOption.Create(LogLevel.Warning);

    public static Command Create()
    {
        var command = new Command(
            "dev",
            "Run a cluster for development: several real nodes in one process. Nodes can be stopped and started from the keyboard."
        )
        {
            Nodes,
            Data,
            Listen,
            Metrics,
            WebConsole,
            Registry,
            Connect,
            Set,
            Files,
            Level,
        };
        command.SetAction(
            static (parsed, _) =>
                DevRun.RunAsync(
                    new DevSettings(
                        parsed.GetValue(Nodes),
                        parsed.GetValue(Data),
                        parsed.GetValue(Listen)!,
                        KeyValueParser.ForNode(parsed.GetValue(Set))
                    )
                    {
                        Metrics = parsed.GetValue(Metrics),
                        WebConsole = parsed.GetValue(WebConsole),
                        Registry = parsed.GetValue(Registry),
                        Connect = parsed.GetValue(Connect),
                        Files = parsed.GetValue(Files)!,
                    },
                    parsed.GetValue(Level)
                )
        );
        return command.WithExamples(
            "moldau dev --nodes 3",
            "moldau dev --console 8080 --registry 8081 --connect 8083",
            "moldau dev --nodes 3 --listen 127.0.0.1:19092 --data /tmp/cluster"
        );
    }
}
