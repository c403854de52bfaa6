using Moldau.Client.Admin;
using Moldau.Operations.Balancing;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Health;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing;

/// <summary>Applies the doctor's rules to the result of moves before they start, and returns the findings that the moves add.</summary>
/// <param name="View">The cluster before the moves.</param>
/// <param name="Settings">The settings of the topics whose replicas change, as far as the user may see them.</param>
internal sealed record PlanReview(ClusterView View, IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> Settings)
{
    // A volume that is nearly full already is named if it loses this part of its size.
    private const int GrowthDivisor = 100;

    /// <summary>Gets the changes of settings that come with the moves. They apply to all topics of <see cref="Settings"/>.</summary>
    public IReadOnlyList<ConfigChange> Changes { get; init; } = [];

    /// <summary>Reads what the rules need to judge moves.</summary>
    public static async Task<PlanReview> ReadAsync(IClusterAccess cluster, ClusterView view, IEnumerable<PlannedMove> moves) =>
        new(view, await DescribedTopic.ConfigsAsync(cluster, TopicsOf(moves), TopicKeys.All));

    /// <summary>Returns the findings that moves add or make worse, the most urgent first. Pure.</summary>
    public IReadOnlyList<Finding> FindingsOf(IReadOnlyList<PlannedMove> moves)
    {
        if (!moves.Any(static move => move.ChangesBrokers))
            return [];
        Evidence before = EvidenceOf(MoveForecast.After(View, []), []),
            after = EvidenceOf(MoveForecast.After(View, moves), Changes);
        Finding[] added =
        [
            .. OfDisks(before, after),
            .. OfObstacles(moves),
            .. PlacementRules.Added(before, after),
            .. Others(after).ExceptBy(Others(before).Select(KeyOf), KeyOf),
        ];
        return [.. added.OrderByDescending(static finding => finding.Severity)];
    }

    /// <summary>Returns what could not be judged, as sentences.</summary>
    public IEnumerable<string> GapsOf(IReadOnlyList<PlannedMove> moves)
    {
        if (TopicsOf(moves).Where(topic => !Settings.ContainsKey(topic)).ToArray() is [_, ..] hidden)
            yield return ClusterStatus.ExplainUnknownMinIsr(Phrases.List(hidden));
        foreach (int broker in View.Unreachable.Intersect(moves.SelectMany(static move => move.Added)))
            yield return $"the free disk space of broker {broker} is unknown: {View.Refusals.GetValueOrDefault(broker, "it does not answer")}";
    }

    private static IEnumerable<string> TopicsOf(IEnumerable<PlannedMove> moves) =>
        moves.Where(static move => move.ChangesBrokers).Select(static move => move.Partition.Topic).Distinct();

    private static IEnumerable<Finding> Others(Evidence evidence) =>
        [.. CapacityRules.Apply(evidence), .. TierMetadataRules.Apply(evidence)];

    private static (string, Subject, Severity) KeyOf(Finding finding) => (finding.Rule, finding.Subject, finding.Severity);

    private static IEnumerable<Finding> OfDisks(Evidence before, Evidence after) =>
        from broker in after.View.Directories.OrderBy(static each => each.Key)
        from directory in before.View.Directories[broker.Key].Zip(broker.Value)
        let growth = directory.First.UsableBytes - directory.Second.UsableBytes
        let finding = DiskRules.OfDirectory(after, broker.Key, directory.Second)
        where
            finding is not null
            && directory
                .Second.Replicas.ExceptBy(directory.First.Replicas.Select(static each => each.Partition), static each => each.Partition)
                .Any()
        where
            finding.Rule == RuleNames.DiskFull
            || (growth > 0 && DiskRules.OfDirectory(before, broker.Key, directory.First) is null)
            || growth > directory.First.TotalBytes / GrowthDivisor
        select broker.Value.Count(static each => each is { Error: ErrorCode.None, IsCordoned: false }) > 1
            ? finding with
            {
                Text = $"{finding.Text} That is the worst case, in which the broker creates all new replicas in this log directory.",
            }
            : finding;

    private IEnumerable<Finding> OfObstacles(IReadOnlyList<PlannedMove> moves)
    {
        HashSet<int> down = [.. View.Cluster.Fenced.Select(static broker => broker.Id)];
        HashSet<TopicPartition> leaderless = OngoingReassignments.LeaderlessOf(View.Topics);
        // A move that lowers the replication factor waits for all replicas that stay.
        IEnumerable<int> Awaited(PlannedMove move) => (move.To.Count < move.From.Count ? move.To : move.Added).Where(down.Contains);
        PlannedMove[] stuck = [.. moves.Where(move => Awaited(move).Any() || (move.Added.Any() && leaderless.Contains(move.Partition)))];
        if (stuck.Length > 0)
            yield return PartitionRules.Stuck(
                stuck.Select(static move => move.Partition),
                new MoveObstacles(
                    [.. stuck.SelectMany(Awaited).Distinct().Order()],
                    [.. stuck.Select(static move => move.Partition).Where(leaderless.Contains)]
                )
            );
    }

    private Evidence EvidenceOf(ClusterView view, IReadOnlyList<ConfigChange> changes)
    {
        Dictionary<(string, string), string> values = [];
        HashSet<(string, string)> chosen = [];
        foreach ((string topic, IReadOnlyList<ConfigEntry> entries) in Settings)
        {
            foreach (ConfigEntry entry in entries)
                values[(topic, entry.Name)] = changes.LastOrDefault(change => change.Name == entry.Name)?.Value ?? entry.Value ?? "";
            chosen.UnionWith(entries.Where(TopicKeys.IsChosen).Select(entry => (topic, entry.Name)));
        }

        return new Evidence(new ClusterStatus(view, null, [], new Dictionary<int, long>(), []), new DoctorOptions())
        {
            Settings = values,
            Chosen = chosen,
        };
    }
}
