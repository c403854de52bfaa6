using Moldau.Client.Admin;
using Moldau.Operations.Clusters;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;
using Moldau.Protocol;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds moves that a throttle keeps from ending, and throttles that have outlasted their moves.</summary>
internal static class ThrottleRules
{
    private const string LeaderRate = "leader.replication.throttled.rate",
        FollowerRate = "follower.replication.throttled.rate",
        DirectoryRate = "replica.alter.log.dirs.io.max.bytes.per.second";

    private const long MiB = 1024 * 1024;

    // A large move at a sensible rate may well take hours.
    private const double CrawlSeconds = 60,
        LongSeconds = 86_400;

    private const int RemediesMax = 5;

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        Dictionary<(int Broker, string Key), long> rates = (
            from broker in evidence.BrokerConfigs
            from key in (string[])[LeaderRate, FollowerRate, DirectoryRate]
            let rate = broker.NumberOf(key)
            where rate < long.MaxValue
            select KeyValuePair.Create((broker.Broker, key), rate.Value)
        ).ToDictionary();
        if (rates.Count == 0)
            return [];
        IEnumerable<Finding?> moves = BetweenBrokers(evidence, rates)
            .Concat(BetweenDirectories(evidence, rates))
            .GroupBy(static each => each.Target)
            .Select(same => Slow(evidence, [.. same]));
        return moves.Append(Left(evidence, rates)).OfType<Finding>();
    }

    private static IEnumerable<Copy> BetweenBrokers(Evidence evidence, Dictionary<(int, string), long> rates)
    {
        ClusterView view = evidence.View;
        ILookup<(int, TopicPartition), long> sizes = (
            from broker in view.Directories
            from replica in broker.Value.SelectMany(static each => each.Replicas)
            where view.Moving.ContainsKey(replica.Partition)
            select (Place: (broker.Key, replica.Partition), replica.Bytes)
        ).ToLookup(static each => each.Place, static each => each.Bytes);
        return from each in view.Partitions
            from target in view.Moving.GetValueOrDefault(each.Id)?.Adding.Except(each.State.Isr) ?? []
            let sides = new[]
            {
                (Broker: each.State.LeaderId, Rate: LeaderRate, List: TopicKeys.LeaderThrottled),
                (Broker: target, Rate: FollowerRate, List: TopicKeys.Throttled),
            }
            let limits = (
                from side in sides
                where rates.ContainsKey((side.Broker, side.Rate)) && Lists(evidence, side.List, each.Id, side.Broker)
                select new Limit(side.Broker, side.Rate, rates[(side.Broker, side.Rate)])
            ).ToArray()
            where limits.Length > 0
            select new Copy(
                each.Id,
                $"broker {target}",
                evidence.Sizes.GetValueOrDefault(each.Id) - sizes[(target, each.Id)].FirstOrDefault(),
                limits
            );
    }

    private static IEnumerable<Copy> BetweenDirectories(Evidence evidence, Dictionary<(int, string), long> rates) =>
        from broker in evidence.View.Directories
        where rates.ContainsKey((broker.Key, DirectoryRate))
        from LogDirReplica replica in broker.Value.SelectMany(static each => each.Replicas)
        where replica.IsFuture
        select new Copy(
            replica.Partition,
            $"another log directory of broker {broker.Key}",
            evidence.Sizes.GetValueOrDefault(replica.Partition) - replica.Bytes,
            [new Limit(broker.Key, DirectoryRate, rates[(broker.Key, DirectoryRate)])]
        );

    private static bool Lists(Evidence evidence, string key, TopicPartition id, int broker) =>
        evidence.Settings.GetValueOrDefault((id.Topic, key)) is { } list
        && (list == "*" || $",{list},".Contains($",{id.Partition}:{broker},", StringComparison.Ordinal));

    private static Finding? Slow(Evidence evidence, Copy[] copies)
    {
        Limit[] limits = [.. copies.SelectMany(static each => each.Limits).Distinct().OrderBy(static each => each.Rate)];
        Limit least = limits[0];
        Copy[] limited = Array.FindAll(copies, each => each.Limits.Contains(least));
        long left = limited.Sum(static each => each.BytesLeft);
        double written = limited.Sum(each => evidence.BytesPerSecond(each.Partition));
        double? seconds = least.Rate > written ? left / (least.Rate - written) : null;
        if (seconds <= (least.Rate < MiB ? CrawlSeconds : LongSeconds))
            return null;
        long enough = Math.Max(50, (long)(2 * Math.Max(written, least.Rate) / MiB));
        return new Finding(
            RuleNames.MoveSlow,
            Severity.Warning,
            Subject.Broker(least.Broker),
            $"The move of {Phrases.Topics(limited.Select(static each => each.Partition))} to {copies[0].Target} is throttled to {ByteSize.Text(least.Rate)}/s "
                + $"({least.Key}={least.Rate} on broker {least.Broker}): "
                + (
                    // Upper bounds: however low the rate is, one fetch gets through in each span of the quota windows.
                    seconds is { } needed
                        ? $"the remaining {ByteSize.Text(left)} take up to {Numbers.Duration((long)needed)}."
                        : $"it may never end, because producers write {ByteSize.Text((long)written)}/s."
                ),
            [
                .. from limit in limits.Where(each => each.Rate < enough * MiB).Take(RemediesMax)
                select new Remedy(
                    $"Raise the throttle of broker {limit.Broker}.",
                    ShellCommand.Of("config set", "broker", $"{limit.Key}={enough * MiB}").With("--name", limit.Broker)
                ),
            ]
        );
    }

    private static Finding? Left(Evidence evidence, Dictionary<(int Broker, string Key), long> rates)
    {
        string[] topics =
        [
            .. from topic in evidence.View.Topics
            where evidence.View.Moving.Count == 0
            where
                ((string[])[TopicKeys.Throttled, TopicKeys.LeaderThrottled]).Any(key =>
                    evidence.Settings.GetValueOrDefault((topic.Name, key)) is [_, ..]
                )
            select topic.Name,
        ];
        return
            topics.Length > 0
            && rates.Where(static each => each.Key.Key != DirectoryRate).OrderBy(static each => each.Value).ToArray() is [var least, ..]
            ? new Finding(
                RuleNames.ThrottleLeft,
                Severity.Notice,
                Subject.Cluster,
                $"No partition is being moved, but the replication of {Phrases.List(topics)} is still throttled ({least.Key.Key}={least.Value} on broker "
                    + $"{least.Key.Broker}). A replica that falls behind, as in a restart, catches up slowly or never.",
                [new Remedy("Remove the throttles.", ShellCommand.Of("cluster rebalance").With("--cancel"))]
            )
            : null;
    }

    private sealed record Limit(int Broker, string Key, long Rate);

    private sealed record Copy(TopicPartition Partition, string Target, long BytesLeft, Limit[] Limits);
}
