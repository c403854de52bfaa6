using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Operations.Diagnosing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Formats;
using Moldau.Operations.Groups;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Operations.Checks;

/// <summary>Warns of the groups that a change of topics affects. Reads the groups once, and commits nothing for them.</summary>
internal sealed class TopicReaders(ChangeCheck check)
{
    private const string Question = "which groups are affected";
    private const int GroupsAtOnce = 32;

    private readonly IClusterAccess cluster = check.Cluster;
    private Task<List<Reader>>? readers;

    /// <summary>Warns before a topic gets more partitions. Brokers do not know the <c>auto.offset.reset</c> of consumers.</summary>
    public Task BeforeGrowthAsync(string topic, int present, int total) => check.RunAsync(Question, async () =>
        {
            if (total <= present || await GroupsOfAsync(topic) is not [var first, ..] groups)
                return;
            TopicPartition[] added =
            [
                .. Enumerable
                    .Range(present, Math.Min(total - present, ChangeCheck.NamesMax + 1))
                    .Select(each => new TopicPartition(topic, each)),
            ];
            string reset =
                added.Length > ChangeCheck.NamesMax
                    ? "move them to the beginning of the new partitions with 'moldau group reset'"
                    : $"run for each group: {Proposals.Reset(first, added, "beginning")}";
            check.Warn(
                $"{Reading(groups)} {topic}. A consumer with auto.offset.reset=latest, the default of Kafka's clients, skips the records that a new "
                    + "partition gets before the consumer notices it, which can take minutes. To avoid that, set auto.offset.reset=earliest first. "
                    + $"Or stop the consumers, add the partitions, and before they start again {reset}"
            );
        });

    /// <summary>Warns before dead letters return to a topic, where the groups that have not failed on them see them again.</summary>
    public Task BeforeRedriveAsync(string topic, IReadOnlyCollection<string?> failed) => check.RunAsync(Question, async () =>
        {
            // Each of several failed groups gets the records of the others.
            string[] groups = [.. (await GroupsOfAsync(topic)).Where(group => !failed.All(each => each == group))];
            if (groups.Length > 0)
                check.Warn($"{Reading(groups)} {topic} too, and will see these records a second time");
        });

    /// <summary>Warns before a topic is deleted.</summary>
    public Task BeforeDeletionAsync(string topic) => check.RunAsync(Question, async () =>
        {
            if (await GroupsOfAsync(topic) is not [_, ..] groups)
                return;
            check.Warn($"{Reading(groups)} {topic}. The committed offsets are deleted with the topic");
            await WarnOfUnreadAsync(each => each.Topic == topic, static _ => long.MaxValue, "that are deleted");
        });

    /// <summary>Warns before the records of partitions are deleted up to an offset; a negative one stands for all.</summary>
    public Task BeforeTrimAsync(IReadOnlyDictionary<TopicPartition, long> before) =>
        check.RunAsync(Question, () =>
            WarnOfUnreadAsync(before.ContainsKey, each => before[each] < 0 ? long.MaxValue : before[each], "that are deleted")
        );

    /// <summary>Warns before a topic gets a <c>retention.ms</c>.</summary>
    public Task BeforeRetentionAsync(string topic, long retentionMs) => check.RunAsync(Question, async () =>
        {
            TopicPartition[] read =
            [
                .. (await ReadAsync()).SelectMany(static each => each.Offsets.Keys).Where(each => each.Topic == topic).Distinct(),
            ];
            long sinceMs = Math.Max(0, cluster.Time.GetUtcNow().ToUnixTimeMilliseconds() - retentionMs);
            Dictionary<TopicPartition, long> kept = await ListAsync(read, OffsetSpec.At(DateTimeOffset.FromUnixTimeMilliseconds(sinceMs)));
            await WarnOfUnreadAsync(
                kept.ContainsKey,
                each => kept[each] < 0 ? long.MaxValue : kept[each],
                $"that retention.ms={retentionMs} lets expire at once"
            );
        });

    /// <summary>Warns before a lower <c>retention.bytes</c> deletes the records of partitions up to an estimated offset.</summary>
    public Task BeforeSizeLimitAsync(IReadOnlyDictionary<TopicPartition, long> before) =>
        check.RunAsync(Question, () =>
            WarnOfUnreadAsync(before.ContainsKey, each => before[each], "that the lower retention.bytes may delete")
        );

    private static string Reading(string[] groups) =>
        groups.Length == 1 ? $"group {groups[0]} reads" : $"groups {Phrases.List(groups, ChangeCheck.NamesMax)} read";

    private async Task<string[]> GroupsOfAsync(string topic) =>
        [.. from each in await ReadAsync() where each.Topics.Contains(topic) select each.Id];

    private async Task WarnOfUnreadAsync(Func<TopicPartition, bool> isChanged, Func<TopicPartition, long> before, string fate)
    {
        List<Reader> all = await ReadAsync();
        TopicPartition[] read = [.. all.SelectMany(static each => each.Offsets.Keys).Where(isChanged).Distinct()];
        Dictionary<TopicPartition, long> starts = await ListAsync(read, OffsetSpec.Earliest),
            ends = await ListAsync(starts.Keys, OffsetSpec.Latest);
        foreach (
            var topic in from reader in all
            from each in reader.Offsets
            where ends.ContainsKey(each.Key)
            let unread = Math.Min(before(each.Key), ends[each.Key]) - Math.Max(each.Value, starts[each.Key])
            where unread > 0
            group KeyValuePair.Create(reader.Id, unread) by each.Key.Topic
        )
        {
            IEnumerable<string> groups = topic
                .GroupBy(static each => each.Key, static each => each.Value)
                .Select(static same => $"group {same.Key} ({Numbers.Of(same.Sum(), "record")})");
            check.Warn($"records of {topic.Key} {fate} have not been read by {Phrases.List(groups, ChangeCheck.NamesMax)}");
        }
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(IReadOnlyCollection<TopicPartition> partitions, OffsetSpec spec)
    {
        IReadOnlyList<ListedOffset> listed =
            partitions.Count == 0
                ? []
                : await cluster.Admin.Partitions.ListOffsetsAsync(partitions, spec, cancellation: cluster.Cancellation);
        if (listed.FirstOrDefault(static each => each.Error != ErrorCode.None) is { } failed)
            check.Unknown(Question, $"{failed.Partition}: {AccessErrors.Explain(failed.Error, ApiKey.ListOffsets)}");
        return LogOffsets.Found(listed);
    }

    private Task<List<Reader>> ReadAsync() => readers ??= ReadAllAsync();

    // A failure is told once, and leaves the groups that were read.
    private async Task<List<Reader>> ReadAllAsync()
    {
        List<Reader> found = [];
        await check.RunAsync(Question, async () =>
        {
            long began = cluster.Time.GetTimestamp();
            if (!(await cluster.Admin.Acls.ClusterOperationsAsync(cluster.Cancellation)).Contains(AclOperation.Describe))
                check.Unknown(Question, "without Describe on the cluster, this user may not see all groups");
            GroupListing[] groups =
            [
                .. (await cluster.Admin.Groups.ListAsync(cluster.Cancellation)).Where(static each => !CopyGroup.IsOwn(each.Id)),
            ];
            List<KafkaException> failures = [];
            foreach (GroupListing[] some in groups.Chunk(GroupsAtOnce).TakeWhile(_ => cluster.Time.GetElapsedTime(began) < cluster.Timeout))
            {
                (Reader? Reader, KafkaException? Failure)[] results = await Task.WhenAll(some.Select(TryReadAsync));
                found.AddRange(results.Select(static each => each.Reader).OfType<Reader>());
                failures.AddRange(results.Select(static each => each.Failure).OfType<KafkaException>());
            }

            if (found.Count < groups.Length)
                check.Unknown(
                    $"whether {Numbers.Count(groups.Length - found.Count, "more group", "is", "are")} affected",
                    failures.FirstOrDefault()?.Message ?? "the timeout has passed"
                );
        });
        return [.. found.OrderBy(static each => each.Id, StringComparer.Ordinal)];
    }

    private async Task<(Reader?, KafkaException?)> TryReadAsync(GroupListing group)
    {
        try
        {
            Dictionary<TopicPartition, long> offsets = (await GroupPositions.Of(cluster, group).ReadVisibleAsync())
                .Where(static each => each.Offset >= 0)
                .ToDictionary(static each => each.Partition, static each => each.Offset);
            IReadOnlyList<MemberDescription> members =
                group.State == "Empty" ? [] : (await DescribedGroup.FindAsync(cluster, group.Id)).Members;
            IEnumerable<TopicPartition> partitions = offsets.Keys.Concat(members.SelectMany(static each => each.Assignment));
            return (
                new Reader(
                    group.Id,
                    [.. partitions.Select(static each => each.Topic), .. members.SelectMany(static each => each.Subscription)],
                    offsets
                ),
                null
            );
        }
        catch (KafkaException failure)
        {
            return (null, failure);
        }
    }

    private sealed record Reader(string Id, HashSet<string> Topics, Dictionary<TopicPartition, long> Offsets);
}
