using System.Globalization;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Mirroring;
using Moldau.Output;
using Moldau.Protocol;

namespace Moldau.Commands.Topics.Copying;

/// <summary>Applies a mirror's <see cref="SourceChecks"/> to a copy. Another history ends the command, and a gap is reported.</summary>
internal sealed class SourceGuard(Session session, CopyPlan plan, UnsavedRecords records)
{
    /// <summary>Gets the offsets that the source has deleted before they were copied.</summary>
    public List<(int Partition, LostRange Range)> Gaps { get; } = [];

    /// <summary>Checks the saved progress, and moves each partition to the offset at which it continues.</summary>
    /// <exception cref="KafkaException">The source does not continue the copy.</exception>
    public async Task ResumeAsync(IReadOnlyList<PartitionCopy> partitions)
    {
        foreach (PartitionCopy partition in partitions)
            CheckId(partition.SourceId, plan.SourceId);
        foreach (PartitionCopy partition in partitions)
        {
            if (await records.IsReplacedAsync(partition))
                throw Refusal($"{partition.Source}: {SourceChecks.Replaced(partition.Next).Reason}");
            await records.SkipAsync(partition);
        }

        await LocateAsync(partitions, isRunning: false);
    }

    /// <summary>Checks that the source topic is still the one of the plan.</summary>
    /// <exception cref="KafkaException">It was created again.</exception>
    public async Task CheckTopicAsync() => CheckId(plan.SourceId, (await session.Admin.Topics.DescribeAsync([plan.Source]))[0].Id);

    /// <summary>Moves partitions past what the source has deleted.</summary>
    /// <exception cref="KafkaException">The source has lost records that were copied, or does not tell its offsets.</exception>
    public async Task LocateAsync(IReadOnlyList<PartitionCopy> partitions, bool isRunning)
    {
        Dictionary<TopicPartition, long> firsts = await ListAsync(OffsetSpec.Earliest),
            ends = await ListAsync(OffsetSpec.Latest);
        foreach (PartitionCopy each in partitions)
        {
            long first = firsts[each.Source];
            if ((isRunning || each.IsBegun) && SourceChecks.OfRange(each.Next, first, ends[each.Source]) is { } stop)
            {
                if (stop.Kind != StopKind.Overtaken)
                    throw Refusal($"{each.Source}: {stop.Reason}");
                Gaps.Add((each.Source.Partition, new LostRange(each.Next, first)));
                Terminal.Error($"{each.Source}: {stop.Reason} before they were copied. The copy continues after them");
            }

            each.Next = Math.Max(each.Next, first);
        }

        if (!isRunning && partitions.Where(each => each.Next < ends[each.Source]).Min(static each => each.CompleteAtMs) is { } atMs)
            await CheckTombstonesAsync(session.Time.GetUtcNow().ToUnixTimeMilliseconds() - atMs);

        async Task<Dictionary<TopicPartition, long>> ListAsync(OffsetSpec spec) =>
            (
                await session.Admin.Partitions.ListOffsetsAsync(
                    partitions.Select(static each => each.Source),
                    spec,
                    cancellation: session.Cancellation
                )
            ).ToDictionary(
                static each => each.Partition,
                static each =>
                    each.Error == ErrorCode.None
                        ? each.Offset
                        : throw KafkaException.Of(each.Error, $"offsets of {each.Partition}", ApiKey.ListOffsets)
            );
    }

    private async Task CheckTombstonesAsync(long incompleteMs)
    {
        const string Policy = "cleanup.policy",
            Retention = "delete.retention.ms";
        Dictionary<string, string?> configs = (
            await session.Admin.Configs.DescribeTopicsAsync([plan.Source], [Policy, Retention], session.Cancellation)
        )
            .GetValueOrDefault(plan.Source, [])
            .ToDictionary(static each => each.Name, static each => each.Value);
        if (
            configs.GetValueOrDefault(Policy)?.Contains("compact", StringComparison.Ordinal) == true
            && long.TryParse(configs.GetValueOrDefault(Retention), NumberStyles.None, CultureInfo.InvariantCulture, out long keptMs)
            && incompleteMs >= keptMs
        )
            Terminal.Warning(
                $"the last copy is older than the source's {Retention}, so '{plan.Target}' may keep keys that were deleted since"
            );
    }

    private void CheckId(Uuid pinned, Uuid now)
    {
        if (SourceChecks.IsRecreated(pinned, now))
            throw Refusal($"topic '{plan.Source}' was deleted and created again since its copy began");
    }

    private KafkaException Refusal(string reason) =>
        new(ErrorCode.InvalidRequest, $"{reason}. Choose another name for the copy, or delete '{plan.Target}' first");
}
