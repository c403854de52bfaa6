using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Coordinators.Patterns;
using Moldau.Protocol;

namespace Moldau.KafkaTools;

/// <summary>Implements <c>kafka-consumer-groups</c>.</summary>
internal sealed class ConsumerGroupsTool(ToolLine line, ToolCluster cluster)
{
    private static readonly string[] States =
        ["PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling"],
        Types = ["Classic", "Consumer"];

    public static KafkaTool Create() =>
        new(
            "List, describe and delete consumer groups, and change their committed offsets.",
            RunAsync,
            ToolCluster.Server,
            ToolCluster.Config,
            new("list", "Print the ids of groups."),
            new("describe", "Print the offsets and the lag of groups."),
            new("delete", "Delete groups that have no members."),
            new("reset-offsets", "Change the committed offsets of an inactive group."),
            new("delete-offsets", "Delete the offsets of a group for topics."),
            new("validate-regex REGEX", "Check the syntax of a subscription pattern (RE2)."),
            new("group ID", "A group; repeatable."),
            new("all-groups", "All consumer groups."),
            new("topic NAME[:N,...]", "A topic, or some of its partitions; repeatable."),
            new("all-topics", "All partitions for which the group has offsets."),
            new("offsets", "Describe the offsets (the default)."),
            new("members", "Describe the members."),
            new("state [STATES]", "Describe the state, or list the groups in these states."),
            new("type [TYPES]", "List the groups of these types: classic, consumer."),
            new("verbose", "Describe epochs and assignments too."),
            new("dry-run", "Only print the new offsets (the default)."),
            new("execute", "Commit the new offsets."),
            new("export", "Print the new offsets as CSV."),
            new("to-earliest", "Reset to the log start offset."),
            new("to-latest", "Reset to the log end offset."),
            new("to-current", "Reset to the committed offset."),
            new("to-offset N", "Reset to an offset."),
            new("shift-by N", "Move the committed offset forward or back."),
            new("to-datetime TIME", "Reset to a time such as 2026-01-31T08:00:00.000, in UTC unless it has a zone."),
            new("by-duration DURATION", "Reset to a time before now, such as PT1H30M."),
            new("from-file FILE", "Reset to the offsets that --export printed."),
            new("timeout MS", "How long to wait for each response. Default: 30000.")
        );

    /// <summary>Prints an error where Kafka's tool does: on standard output, without changing the exit code.</summary>
    public static void PrintError(string message) => Console.WriteLine($"\nError: {message}");

    private static async Task<int> RunAsync(ToolLine line)
    {
        string action = line.OneOf("list", "describe", "delete", "reset-offsets", "delete-offsets", "validate-regex");
        Check(line, action);
        if (line.Text("validate-regex") is { } pattern)
        {
            Console.WriteLine(
                $"The regular expression `{pattern}` is {(RegularExpression.Parse(pattern, out string? error) is null ? $"invalid: {error}" : "valid")}."
            );
            return ExitCode.Success;
        }

        try
        {
            await using var cluster = new ToolCluster(line, ReadProperties(line));
            await new ConsumerGroupsTool(line, cluster).ExecuteAsync(action);
        }
        catch (Exception e) when (JavaException.From(e) is { IsAboutArguments: false } failure)
        {
            PrintError($"Executing consumer group command failed due to {(e is KafkaException ? failure.Text : failure.Message)}");
            failure.Report();
        }

        return ExitCode.Success;
    }

    private static Dictionary<string, string> ReadProperties(ToolLine line)
    {
        const string Timeout = "default.api.timeout.ms";
        if (line.Text("command-config") is { } file && !File.Exists(file))
            throw JavaException.NoSuchFile(file).Unchecked();
        Dictionary<string, string> properties = ToolProperties.Read(line, "command-config");
        properties[Timeout] = line.Number<long>("timeout") is { } ms ? $"{ms}" : properties.GetValueOrDefault(Timeout, "30000");
        return properties;
    }

    private static void Check(ToolLine line, string action)
    {
        if (action is "describe" or "delete" or "reset-offsets")
            line.OneOf("group", "all-groups");
        foreach (string view in (string[])["members", "offsets", "verbose"])
            line.Needs(view, "describe");
        line.AtMostOneOf("members", "offsets", "state");
        line.Needs("state", "describe", "list");
        line.Needs("type", "list");
        line.Needs("delete-offsets", "group");
        line.Needs("delete-offsets", "topic");
        line.Needs("reset-offsets", "topic", "all-topics", "from-file");
        line.Excludes("group", "list", "all-groups");
        line.Excludes("topic", "list", "describe", "delete");
        line.Excludes("dry-run", "delete", "delete-offsets");
        line.Excludes("dry-run", "execute");
        if (action == "describe" && line.Text("state") is not null)
            throw new ToolUsageException("With --describe, --state takes no value");
    }

    private static string Quoted(IEnumerable<string> groups) => string.Join(", ", groups.Select(static group => $"'{group}'"));

    private static string? Spelling(string[] known, string name) =>
        Array.Find(known, each => each.Equals(name, StringComparison.OrdinalIgnoreCase));

    private async Task ExecuteAsync(string action)
    {
        try
        {
            await cluster.ConnectAsync(action == "list" ? "listGroups" : "describeConsumerGroups");
        }
        catch (JavaException e)
        {
            throw action == "list" && e.IsTimeout
                ? JavaException.General("Failed to find brokers to send ListGroups", e.Text).InFuture().Unchecked()
                : e.InFuture();
        }

        string[] groups = line.Has("all-groups")
            ? [.. (await FindAsync()).Select(static group => group.Id)]
            : HashOrder.Of(line.All("group"));
        await (
            action switch
            {
                "list" => ListAsync(),
                "describe" => new GroupReport(line, cluster).PrintAsync(groups),
                "delete" => DeleteAsync(groups),
                "reset-offsets" => new GroupOffsetReset(line, cluster).RunAsync(groups),
                _ => GroupOffsetDeletion.RunAsync(cluster, line.Required("group"), line.All("topic")),
            }
        );
    }

    private string[] ReadChoices(string option, string[] known) =>
        [
            .. (line.Text(option) ?? "")
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(name =>
                    Spelling(known, name)
                    ?? throw new ToolUsageException($"Invalid {option} '{name}'. Valid are: {string.Join(", ", known)}")
                ),
        ];

    private async Task<GroupListing[]> FindAsync()
    {
        IReadOnlyList<GroupListing> all = await cluster.Admin.Groups.FindAsync(
            new GroupFilter { States = ReadChoices("state", States), Types = ReadChoices("type", Types) }
        );
        return HashOrder.Of(all.Where(static group => group.ProtocolType is "" or "consumer"), static group => HashOrder.Hash(group.Id));
    }

    private async Task ListAsync()
    {
        GroupListing[] groups = await FindAsync();
        if (!line.Has("state", "type"))
        {
            Array.ForEach(groups, static group => Console.WriteLine(group.Id));
            return;
        }

        var table = new ToolTable<GroupListing>(groups);
        table.Fixed("GROUP", groups.Select(static group => group.Id.Length).Append(15).Max() + 10, static group => group.Id);
        if (line.Has("type"))
            table.Fixed("TYPE", 20, static group => Spelling(Types, group.Type) ?? "Unknown");
        if (line.Has("state"))
            table.Fixed("STATE", 20, static group => Spelling(States, group.State) ?? "Unknown");
        table.Print();
    }

    private async Task DeleteAsync(string[] groups)
    {
        List<ItemResult> failed = [];
        foreach (string group in groups)
        {
            try
            {
                if (await cluster.Admin.Groups.DeleteAsync(group) is { Error: not ErrorCode.None } result)
                    failed.Add(result);
            }
            catch (KafkaException e)
            {
                failed.Add(new(group, e.Code, e.Message));
            }
        }

        if (failed.Count == 0)
        {
            Console.WriteLine($"Deletion of requested consumer groups ({Quoted(groups)}) was successful.");
            return;
        }

        PrintError("Deletion of some consumer groups failed:");
        foreach (ItemResult result in failed)
            Console.WriteLine($"* Group '{result.Name}' could not be deleted due to: {JavaException.Of(result.Error).Text}");
        if (failed.Count < groups.Length)
            Console.WriteLine(
                $"\nThese consumer groups were deleted successfully: {Quoted(groups.Except(failed.Select(static each => each.Name)))}"
            );
    }
}
