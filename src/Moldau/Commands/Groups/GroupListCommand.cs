using System.Collections.Concurrent;
using System.CommandLine;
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
        DefaultValueFactory = static _ => [],
    };
    private static readonly Option<string[]> States = new("--state")
    {
        Description =
            "Only groups in this state: Empty, Stable, Dead, PreparingRebalance, CompletingRebalance, Assigning, Reconciling or NotReady; repeatable.",
        HelpName = "STATE",
        DefaultValueFactory = static _ => [],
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
        Listing listing = isByTopic ? ByTopics(lags!) : ByGroups(groups, lags?.FindAll(each => !refused.ContainsKey(each.Group)));
        if (groups.Count == 0 && !session.Json)
            Console.Error.WriteLine(
                $"There are no {(filter.Types.Count + filter.States.Count == 0 ? "" : "such ")}groups that you may see."
            );
        else
            listing.Write(session.Json);
        foreach (GroupLag each in lags?.Where(static each => each.IsPartial) ?? [])
            Terminal.Warning($"the lag of group '{each.Group}' lacks partitions of '{each.Topic}' that have no leader or do not answer");
        foreach (GroupLag each in lags?.Where(static each => each.IsBeyondEnd) ?? [])
            Terminal.Warning(
                $"the lag of group '{each.Group}' lacks partitions of '{each.Topic}' whose committed offset lies beyond their end"
            );
        foreach ((string group, ErrorCode error) in refused.OrderBy(static each => each.Key, StringComparer.Ordinal))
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

    private static Listing ByGroups(IReadOnlyList<GroupListing> groups, List<GroupLag>? lags)
    {
        Column[] columns =
        [
            new("Group", "group"),
            new("State", "state"),
            new("Type", "type"),
            new("Protocol", "protocolType"),
            new("Coordinator", "coordinator", true),
        ];
        if (lags is null)
        {
            var plain = new Listing(columns);
            foreach (GroupListing group in groups)
                plain.Add(group.Id, group.State, group.Type, group.ProtocolType, group.Coordinator);
            return plain;
        }

        ILookup<string, long?> byGroup = lags.ToLookup(static each => each.Group, static each => each.Lag, StringComparer.Ordinal);
        var listing = new Listing([.. columns, new("Lag", "lag", true)]);
        foreach (GroupListing group in groups)
            listing.Add(group.Id, group.State, group.Type, group.ProtocolType, group.Coordinator, LagTotals.Sum(byGroup[group.Id]));
        return listing;
    }

    private static Listing ByTopics(List<GroupLag> lags)
    {
        var listing = new Listing(new("Group", "group"), new("Topic", "topic"), new("Lag", "lag", true));
        foreach (GroupLag each in lags)
            listing.Add(each.Group, each.Topic, each.Lag);
        return listing;
    }
}
