using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Broker;
using Moldau.Broker.Node;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Output;

namespace Moldau.Commands.Storage;

/// <summary><c>moldau storage format</c>, with the options of Kafka's kafka-storage tool.</summary>
internal static class StorageFormatCommand
{
    private static readonly Option<string> ClusterId = new("--cluster-id", "-t")
    {
        Description = "The cluster id, which all nodes of the cluster share. 'moldau storage random-uuid' creates one.",
        HelpName = "ID",
        Required = true,
    };
    private static readonly Option<bool> Standalone = new("--standalone", "-s")
    {
        Description = "Create a KRaft quorum with this node as the only voter.",
    };
    private static readonly Option<bool> NoInitialControllers = new("--no-initial-controllers", "-N")
    {
        Description = "Join an existing KRaft quorum.",
    };
    private static readonly Option<string?> InitialControllers = new("--initial-controllers", "-I")
    {
        Description = "Create a KRaft quorum with these voters.",
        HelpName = "ID@HOST:PORT:DIRECTORY,...",
    };
    private static readonly Option<bool> IgnoreFormatted = new("--ignore-formatted", "-g")
    {
        Description = "Skip directories that are already formatted.",
    };
    private static readonly Option<string?> Release = new("--release-version", "-r")
    {
        Description = "The Kafka release whose feature levels to use, for example 4.0. Default: the newest.",
        HelpName = "VERSION",
    };
    private static readonly Option<string[]> Features = new("--feature", "-f")
    {
        Description = "Set the level of a feature; repeatable.",
        HelpName = "NAME=LEVEL",
    };
    private static readonly Option<string[]> Scram = new("--add-scram", "-S")
    {
        Description = "Add a SCRAM user to a new cluster; repeatable.",
        HelpName = "MECHANISM=[name=USER,password=PASSWORD]",
    };
    private static readonly Option<bool> Json = new("--json") { Description = "Write JSON." };

    public static Command Create()
    {
        var command = new Command("format", "Format the log directories of a node before its first start.")
        {
            OfflineNode.Config,
            ClusterId,
            Standalone,
            NoInitialControllers,
            InitialControllers,
            IgnoreFormatted,
            Release,
            Features,
            Scram,
            Json,
        };
        command.SetAction(static (parsed, _) => RunAsync(parsed));
        return command.WithExamples("moldau storage format -t $(moldau storage random-uuid) -c server.properties --standalone");
    }

    private static async Task<int> RunAsync(ParseResult parsed)
    {
        FormatOptions options = OptionsOf(parsed, OfflineNode.Load(parsed.GetValue(OfflineNode.Config)!));
        FormatResult result = await new StorageFormatter(OfflineNode.Files, OfflineNode.Scheduler).FormatAsync(options);
        if (parsed.GetValue(Json))
            JsonText.Write(ToJson(options, result));
        else
            foreach (string line in result.Lines)
                Console.Out.WriteLine(line);
        return ExitCode.Success;
    }

    private static JsonObject ToJson(FormatOptions options, FormatResult result)
    {
        var listing = new Listing(new("Directory", "directory"), new("Kind", "kind"), new("Id", "directoryId"));
        foreach (FormattedDirectory directory in result.Formatted)
            listing.Add(directory.Directory, directory.Description, directory.Properties.DirectoryId?.ToString());
        return new JsonObject
        {
            ["clusterId"] = options.ClusterId,
            ["metadataVersion"] = result.ReleaseVersion,
            ["formatted"] = listing.ToJson(),
        };
    }

    private static FormatOptions OptionsOf(ParseResult parsed, NodeOptions node) =>
        NodeIdentity.FormatOptionsOf(node) with
        {
            ClusterId = parsed.GetValue(ClusterId)!,
            Quorum = QuorumOf(parsed),
            InitialControllers = parsed.GetValue(InitialControllers) is { } voters ? InitialController.ParseList(voters) : [],
            ReleaseVersion = parsed.GetValue(Release),
            Features = parsed.GetValue(Features)!,
            ScramCredentials = parsed.GetValue(Scram)!,
            IgnoreFormatted = parsed.GetValue(IgnoreFormatted),
        };

    private static InitialQuorum QuorumOf(ParseResult parsed)
    {
        List<InitialQuorum> chosen = [];
        if (parsed.GetValue(Standalone))
            chosen.Add(InitialQuorum.Standalone);
        if (parsed.GetValue(NoInitialControllers))
            chosen.Add(InitialQuorum.NoInitialControllers);
        if (parsed.GetValue(InitialControllers) is not null)
            chosen.Add(InitialQuorum.InitialControllers);
        return chosen.Count switch
        {
            0 => InitialQuorum.Unspecified,
            1 => chosen[0],
            _ => throw new UsageException("--standalone, --no-initial-controllers and --initial-controllers cannot be combined"),
        };
    }
}
