using System.Collections.Concurrent;
using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Groups;

/// <summary><c>moldau group list</c>.</summary>
internal static class GroupListCommand
{
    private static readonly Option<string[]> Types = new("--type")
    {
        Description = "Only groups of this type: classic, consumer, share or streams; repeatable.",
        HelpName = "TYPE",
    };
    private static readonly Option<string[]> States = new("--state")
    {
        Description =
            "Only groups in this state: Empty, Stable, Dead, PreparingRebalance, CompletingRebalance, Assigning, Reconciling or NotReady; repeatable.",
        HelpName = "STATE",
    };
    private static readonly Option<bool> Lag = new("--lag") { Description = "Add each group's consumer lag, summed over all topics." };
    private static readonly Option<bool> ByTopic = new("--by-topic") { Description = "Show each group's consumer lag by topic." };

    public static Command Create()
    {
        Types.AcceptOnlyFromAmong("classic", "consumer", "share", "streams");
        States.AcceptOnlyFromAmong(
            "Empty",
            "Stable",
            "Dead",
            "PreparingRebalance",
            "CompletingRebalance",
            "Assigning",
            "Reconciling",
            "NotReady"
        );
        return Session
            .SetAction(new Command("list", "List groups.") { Types, States, Lag, ByTopic }, RunAsync)
            .WithExamples(
                "moldau group list",
                "moldau group list --type share --type consumer",
                "moldau group list --state Empty",
                "moldau group list --lag",
                "moldau group list --by-topic"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        var filter = new GroupFilter { Types = session.Parsed.GetValue(Types)!, States = session.Parsed.GetValue(States)! };
        IReadOnlyList<GroupListing> groups = await session.Admin.Groups.FindAsync(filter, session.Cancellation);
        ConcurrentDictionary<string, ErrorCode> refused = [];
        bool isByTopic = session.Parsed.GetValue(ByTopic);
        List<GroupLag>? lags = isByTopic || session.Parsed.GetValue(Lag) ? await LagTotals.ReadAsync(session, groups, refused) : null;
        Listing listing = isByTopic
            ? ByTopics(lags!, session.Json)
            : ByGroups(groups, lags?.FindAll(each => !refused.ContainsKey(each.Group)), session.Json);
        if (groups.Count == 0 && !session.Json)
            Console.Error.WriteLine(
                $"There are no {(filter.Types.Count + filter.States.Count == 0 ? "" : "such ")}groups that you may see."
            );
        else
            listing.Write(session.Json);
        WarnOfUnknown(lags ?? []);
        foreach ((string group, ErrorCode error) in refused.ToArray().OrderBy(static each => each.Key, StringComparer.Ordinal))
        {
            Action<string> tell = Fails(error) ? Terminal.Error : Terminal.Warning;
            tell(
                error == ErrorCode.GroupAuthorizationFailed
                    ? $"the lag of group '{group}' is missing: you need the permission to describe the group"
                    : GroupPositions.ExplainHidden(group)
            );
        }

        return refused.Values.Any(Fails) ? ExitCode.Failure : ExitCode.Success;

        // The rows of the other topics are right, but their sum would not be.
        bool Fails(ErrorCode error) => !isByTopic || error == ErrorCode.GroupAuthorizationFailed;
    }

    private static void WarnOfUnknown(List<GroupLag> lags)
    {
        foreach (GroupLag each in lags.Where(static each => each.IsPartial))
            Terminal.Warning($"the lag of group '{each.Group}' lacks partitions of '{each.Topic}' that have no leader or do not answer");
        foreach (GroupLag each in lags.Where(static each => each.IsBeyondEnd))
            Terminal.Warning(
                $"the lag of group '{each.Group}' lacks partitions of '{each.Topic}' whose committed offset lies beyond their end"
            );
        foreach (IGrouping<string, GroupLag> group in lags.GroupBy(static each => each.Group, StringComparer.Ordinal))
        {
            if (LagText.ExplainUncommitted([.. group.SelectMany(static each => each.Partitions)]) is { } uncommitted)
                Terminal.Warning(uncommitted);
        }
    }

    private static Listing ByGroups(IReadOnlyList<GroupListing> groups, List<GroupLag>? lags, bool isJson)
    {
        Column[] columns =
        [
            new("Group", "group"),
            new("State", "state"),
            new("Type", "type"),
            new("Protocol", "protocolType"),
            new("Coordinator", "coordinator", true),
        ];
        ILookup<string, GroupLag>? byGroup = lags?.ToLookup(static each => each.Group, StringComparer.Ordinal);
        var listing = new Listing(byGroup is null ? columns : [.. columns, .. LagColumns(isJson)]);
        foreach (GroupListing group in groups)
        {
            JsonNode?[] lag = byGroup is null ? [] : LagCells(LagTotals.Sum(byGroup[group.Id]), isJson);
            listing.Add([group.Id, group.State, group.Type, group.ProtocolType, group.Coordinator, .. lag]);
        }

        return listing;
    }

    private static Listing ByTopics(List<GroupLag> lags, bool isJson)
    {
        var listing = new Listing([new("Group", "group"), new("Topic", "topic"), .. LagColumns(isJson)]);
        foreach (GroupLag each in lags)
            listing.Add([each.Group, each.Topic, .. LagCells(each.Total, isJson)]);
        return listing;
    }

    // Scripts expect the lag in the last column of the text, so that only JSON has its upper bound. People get that in a warning.
    private static Column[] LagColumns(bool isJson) =>
        isJson ? [new("Lag", "lag", true), new("Lag at most", "lagAtMost", true)] : [new("Lag", "lag", true)];

    private static JsonNode?[] LagCells(LagSum? lag, bool isJson) => isJson ? [lag?.Records, lag?.AtMost] : [lag?.Records];
}
