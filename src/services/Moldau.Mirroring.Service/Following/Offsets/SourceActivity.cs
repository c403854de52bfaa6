using System.Collections.Concurrent;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;

namespace Moldau.Mirroring.Service.Following.Offsets;

/// <summary>Finds the groups that still use the topics of a promotion at the source.</summary>
internal sealed class SourceActivity(OffsetContext context, Findings findings)
{
    private IReadOnlySet<string> Final => context.Pass.Final;

    /// <summary>Adds a wait for each group whose members consume one of the topics.</summary>
    /// <param name="groups">The groups, whether they are copied or not.</param>
    /// <param name="listed">Those that the source lists.</param>
    /// <param name="consumers">The groups that were last seen consuming a topic of the mirror. Updated.</param>
    public Task CheckMembersAsync(
        string[] groups,
        SortedDictionary<string, GroupListing> listed,
        ConcurrentDictionary<string, GroupDescription> consumers
    )
    {
        string[] active = Array.FindAll(groups, each => listed.GetValueOrDefault(each)?.State is not ("Empty" or "Dead"));
        foreach (string gone in consumers.Keys.Except(active))
            consumers.TryRemove(gone, out _);
        return CheckAsync(active, async group =>
        {
            string unknown;
            try
            {
                GroupDescription now = await context.Source.DescribeAsync(group);
                bool? consumes = OffsetRules.Consumes(now, context.Topics.ContainsKey);
                if (consumes == true)
                    consumers[group] = now;
                else if (consumes == false)
                    consumers.TryRemove(group, out _);
                if (consumes is not null)
                    return OffsetRules.Consumes(now, Final.Contains) == true ? "still has members at the source" : null;
                unknown = "is rebalancing at the source, so its topics are unknown";
            }
            catch (UnsupportedApiException)
            {
                // Such a source shows an active group only by its commits.
                return null;
            }
            catch (KafkaException refusal) when (refusal.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.TopicAuthorizationFailed)
            {
                unknown = $"may have members at the source, which answers {refusal.Code.KafkaName()}";
            }

            // The groups of other teams must not prevent every promotion.
            bool wasSeen = consumers.TryGetValue(group, out GroupDescription? last) && OffsetRules.Consumes(last, Final.Contains) == true;
            return wasSeen || await HasOffsetsAsync(group) ? unknown : null;
        });
    }

    /// <summary>Adds a wait for each group whose offsets are not settled, or not within the copy.</summary>
    /// <param name="copies">The groups that are copied.</param>
    /// <param name="earlier">Their commits in the pass before.</param>
    public Task CheckOffsetsAsync(List<GroupCopy> copies, Dictionary<string, Dictionary<TopicPartition, Commit?>> earlier)
    {
        Dictionary<string, Dictionary<TopicPartition, Commit?>> read = copies
            .Where(static each => each.Source is not null)
            .ToDictionary(static each => each.Id, static each => each.Source!, StringComparer.Ordinal);
        TopicPartition[] partitions =
        [
            .. context.Pass.Topics.Where(topic => Final.Contains(topic.Name)).SelectMany(static topic => topic.Partitions),
        ];
        return CheckAsync([.. read.Keys], async group =>
            FirstWait(read[group], earlier.GetValueOrDefault(group) ?? [])
            ?? FirstWait(await context.Source.FetchAsync(group, Final.Contains, partitions), read[group])
        );
    }

    /// <summary>Returns why a commit of the source prevents a promotion; null if it does not. Pure.</summary>
    /// <param name="partition">Its partition.</param>
    /// <param name="now">The commit; null while a transaction has one pending.</param>
    /// <param name="before">The commit when it was read before.</param>
    /// <param name="copy">The copy; null if it has stopped or not begun.</param>
    public static string? WaitOf(TopicPartition partition, Commit? now, Commit? before, CopiedRange? copy) =>
        now is not { Offset: var offset } ? $"has an offset for {partition} in an open transaction at the source"
        : now != before ? $"has just committed an offset for {partition} at the source"
        : copy is not { End: var end } ? $"has an offset for {partition}, which is not being copied"
        : offset > end ? $"has the offset {offset} for {partition}, and the copy ends at {end}"
        : null;

    private async Task<bool> HasOffsetsAsync(string group)
    {
        try
        {
            return (await context.Source.FetchAsync(group, Final.Contains)).Count > 0;
        }
        catch (KafkaException refusal) when (refusal.Code is ErrorCode.GroupAuthorizationFailed or ErrorCode.GroupIdNotFound)
        {
            // Share groups have no offsets, and those of a hidden group may have been copied earlier.
            return context.NotedTopics[group].Any(Final.Contains);
        }
    }

    private string? FirstWait(Dictionary<TopicPartition, Commit?> now, Dictionary<TopicPartition, Commit?> before) =>
        now.Where(each => Final.Contains(each.Key.Topic))
            .Select(each => WaitOf(each.Key, each.Value, before.GetValueOrDefault(each.Key), context.Copies.GetValueOrDefault(each.Key)))
            .FirstOrDefault(static each => each is not null);

    private async Task CheckAsync(string[] groups, Func<string, Task<string?>> waitOf)
    {
        ConcurrentDictionary<string, string?> waits = new(StringComparer.Ordinal);
        findings.Fail((await Overlap.RunAsync(groups, OffsetFollower.Lanes, async group => waits[group] = await waitOf(group))).Failure);
        foreach (string group in groups)
        {
            if (waits.GetValueOrDefault(group) is { } wait)
                findings.Wait($"group '{group}' {wait}");
        }
    }
}
