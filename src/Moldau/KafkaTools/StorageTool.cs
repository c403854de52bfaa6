using Moldau.Broker;
using Moldau.Broker.Node;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Commands.Storage;
using Moldau.Metadata.Features;
using Moldau.Storage;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-storage</c>.</summary>
internal static class StorageTool
{
    private static readonly ToolOption Config = new("config|c FILE", "The node's properties file."),
        Release = new("release-version|r VERSION", "The Kafka release whose feature levels to use. Default: the newest."),
        Level = new("feature|f NAME=LEVEL", "A feature with its level; repeatable.");

    private static StorageFormatter Formatter => new(OfflineNode.Files, OfflineNode.Scheduler);

    public static KafkaTool Create() =>
        new("Format and inspect log directories.", RunAsync)
        {
            ReadsArgumentFiles = true,
            Commands =
            [
                new("random-uuid", "Print a new id for a cluster or a directory."),
                new("info", "Print the ids and the problems of the log directories.", Config),
                new(
                    "format",
                    "Format the log directories.",
                    Config,
                    Release,
                    Level,
                    new("cluster-id|t ID", "The cluster id."),
                    new("add-scram|S CREDENTIAL", "Add a user, as SCRAM-SHA-512=[name=USER,password=PASSWORD]."),
                    new("ignore-formatted|g", "Skip directories that are already formatted."),
                    new("standalone|s", "Create a KRaft quorum with this node as the only voter."),
                    new("initial-controllers|I VOTERS", "Create a KRaft quorum of ID@HOST:PORT:DIRECTORY,..."),
                    new("no-initial-controllers|N", "Join an existing KRaft quorum.")
                ),
                new("version-mapping", "Print the feature levels of a release.", Release),
                new("feature-dependencies", "Print what feature levels require.", Level),
            ],
        };

    private static async Task<int> RunAsync(ToolLine line)
    {
        switch (line.Command)
        {
            case "info":
                return PrintInfo(LoadNode(line));
            case "format":
                await FormatAsync(line);
                break;
            case "random-uuid":
                Console.WriteLine(Formatter.NewId());
                break;
            case "version-mapping":
                FeatureReport.PrintMapping(line.Text("release-version"));
                break;
            default:
                line.Required("feature");
                Array.ForEach(line.All("feature"), FeatureReport.PrintDependencies);
                break;
        }

        return ExitCode.Success;
    }

    private static NodeOptions LoadNode(ToolLine line)
    {
        string file = line.Required("config");
        return File.Exists(file) ? OfflineNode.Load(file) : throw JavaException.NoSuchFile(file);
    }

    private static async Task FormatAsync(ToolLine line)
    {
        FormatOptions options = NodeIdentity.FormatOptionsOf(LoadNode(line)) with
        {
            ClusterId = line.Required("cluster-id"),
            Quorum = line.AtMostOneOf("standalone", "initial-controllers", "no-initial-controllers") switch
            {
                null => InitialQuorum.Unspecified,
                "standalone" => InitialQuorum.Standalone,
                "initial-controllers" => InitialQuorum.InitialControllers,
                _ => InitialQuorum.NoInitialControllers,
            },
            InitialControllers = line.Text("initial-controllers") is { } voters ? InitialController.ParseList(voters) : [],
            ReleaseVersion = line.Text("release-version"),
            Features = line.All("feature"),
            ScramCredentials = line.All("add-scram"),
            IgnoreFormatted = line.Has("ignore-formatted"),
        };
        FormatResult result = await Formatter.FormatAsync(options);
        var levels = BootstrapLevels.Of(options);
        if (result.Formatted.Count > 0)
            FeatureReport.PrintBootstrap(levels.MetadataVersion, levels.Given);
        foreach (string text in result.Lines)
            Console.WriteLine(text);
    }

    private static int PrintInfo(NodeOptions node)
    {
        string[] directories = [.. node.LogDirs.Append(node.MetadataLogDir).Distinct().Order(StringComparer.Ordinal)];
        MetaProperties? first = null;
        string[] problems = [.. directories.Select(directory => Inspect(directory, ref first)).OfType<string>()];
        PrintSection("log directory", "log directories", Array.FindAll(directories, Directory.Exists));
        if (first is not null)
        {
            string directoryId = first.DirectoryId is { } id ? $"directory.id={id}, " : "";
            Console.WriteLine($"Found metadata: {{cluster.id={first.ClusterId}, {directoryId}node.id={first.NodeId}, version=1}}\n");
        }

        PrintSection("problem", "problems", problems);
        return problems.Length == 0 ? ExitCode.Success : ExitCode.Failure;
    }

    /// <summary>Returns the problem of a directory, if any. The first formatted directory determines the expected ids.</summary>
    private static string? Inspect(string directory, ref MetaProperties? first)
    {
        if (!Directory.Exists(directory))
            return File.Exists(directory) ? $"{directory} is not a directory" : $"{directory} does not exist";
        try
        {
            if (MetaProperties.Read(OfflineNode.Files, directory) is not { } found)
                return $"{directory} is not formatted.";
            first ??= found;
            return found.ClusterId != first.ClusterId ? "Mismatched cluster IDs between storage directories."
                : found.NodeId != first.NodeId ? "Mismatched node IDs between storage directories."
                : null;
        }
        catch (IOException e)
        {
            return $"Error loading {Path.Join(directory, MetaProperties.FileName)}: {e.Message}";
        }
    }

    private static void PrintSection(string singular, string plural, string[] items)
    {
        if (items.Length > 0)
            Console.WriteLine($"Found {(items.Length == 1 ? singular : plural)}:\n  {string.Join("\n  ", items)}\n");
    }
}
