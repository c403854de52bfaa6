using Moldau.Client.Admin;
using Moldau.Client.Connections;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Asks a broker of the source about the partitions that it leads, before they are fetched.</summary>
/// <param name="connection">The connection to the broker.</param>
/// <param name="refused">Called with a partition and the error that the broker has for it.</param>
/// <param name="cancellation">Stops waiting.</param>
internal sealed class SourceQuestions(KafkaConnection connection, Action<PartitionCopy, ErrorCode> refused, CancellationToken cancellation)
{
    /// <summary>Asks whether the source still has the last copied records (KIP-320).</summary>
    public async Task ValidateAsync(List<Route> routes)
    {
        if (connection.Versions.Pick(ApiKey.OffsetForLeaderEpoch, short.MaxValue) is null)
        {
            routes.ForEach(static each => each.Copy.SkipValidation(each.SourceEpoch));
            return;
        }

        Dictionary<TopicPartition, (Route Route, long LogEnd)> asked = [];
        var request = new OffsetForLeaderEpochRequest { ReplicaId = -1 };
        foreach (IGrouping<string, Route> topic in routes.GroupBy(static each => each.Copy.Name.Topic))
        {
            OffsetForLeaderEpochRequest.OffsetForLeaderTopic entry = request.Topics.Add();
            entry.Topic = topic.Key;
            foreach (Route route in topic)
            {
                OffsetForLeaderEpochRequest.OffsetForLeaderPartition partition = entry.Partitions.Add();
                (partition.LeaderEpoch, long logEnd) = route.Copy.Last;
                (partition.Partition, partition.CurrentLeaderEpoch) = (route.Copy.Name.Partition, route.SourceEpoch);
                asked[route.Copy.Name] = (route, logEnd);
            }
        }

        OffsetForLeaderEpochResponse response = await connection.SendAsync(request, cancellation: cancellation);
        Dictionary<TopicPartition, long> firsts = await ListAsync(routes, static _ => OffsetSpec.Earliest);
        HashSet<string> same = await SameTopicsAsync(routes.Select(static each => each.Copy));
        foreach (OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult topic in response.Topics.Where(each => same.Contains(each.Topic)))
        {
            foreach (OffsetForLeaderEpochResponse.EpochEndOffset answer in topic.Partitions)
            {
                if (!asked.TryGetValue(new TopicPartition(topic.Topic, answer.Partition), out (Route Route, long LogEnd) question))
                    continue;
                (PartitionCopy copy, int sourceEpoch) = question.Route;
                if (IsUnanswered(answer, question.Route))
                    copy.SkipValidation(sourceEpoch);
                else if (answer.ErrorCode != 0)
                    refused(copy, (ErrorCode)answer.ErrorCode);
                else if (answer.EndOffset < 0)
                    Outdated(copy, question.LogEnd);
                else if (firsts.TryGetValue(copy.Name, out long first))
                    copy.Validated(sourceEpoch, question.LogEnd, answer.LeaderEpoch, answer.EndOffset, first);
            }
        }
    }

    /// <summary>Asks for the ranges of the logs. A copy that has not begun gets the offset of a time as the first.</summary>
    public async Task LocateAsync(List<Route> routes, DateTimeOffset? since)
    {
        long[] logEnds = [.. routes.Select(static each => each.Copy.Partition.LogEndOffset)];
        // The end first: if no record has the time, none below that end has.
        Dictionary<TopicPartition, long> ends = await ListAsync(routes, static _ => OffsetSpec.Latest),
            firsts = await ListAsync(routes, copy => since is { } time && !copy.IsBegun ? OffsetSpec.At(time) : OffsetSpec.Earliest),
            starts = since is null || routes.TrueForAll(static each => each.Copy.IsBegun)
                ? firsts
                : await ListAsync(routes, static _ => OffsetSpec.Earliest);
        HashSet<string> same = await SameTopicsAsync(routes.Select(static each => each.Copy));
        foreach ((int index, (PartitionCopy copy, _)) in routes.Index())
        {
            if (
                same.Contains(copy.Name.Topic)
                && ends.TryGetValue(copy.Name, out long end)
                && firsts.TryGetValue(copy.Name, out long first)
            )
            {
                first = first < 0 ? end : first;
                copy.Located(
                    logEnds[index],
                    first,
                    Math.Max(first, end),
                    isByTime: since is not null && first > starts.GetValueOrDefault(copy.Name)
                );
            }
        }
    }

    /// <summary>
    /// Returns the topics that still have their pinned ids on this broker. Asked after each request that has only their names: a topic
    /// that was created again answers those too.
    /// </summary>
    public async Task<HashSet<string>> SameTopicsAsync(IEnumerable<PartitionCopy> copies)
    {
        ILookup<string, PartitionCopy> topics = copies.ToLookup(static each => each.Name.Topic);
        var request = new MetadataRequest
        {
            AllowAutoTopicCreation = false,
            Topics = [.. topics.Select(static each => new MetadataRequest.MetadataRequestTopic { Name = each.Key })],
        };
        HashSet<string> same = [];
        foreach (MetadataResponse.MetadataResponseTopic topic in (await connection.SendAsync(request, cancellation: cancellation)).Topics)
        {
            foreach (PartitionCopy copy in topics[topic.Name ?? ""])
            {
                if (topic.ErrorCode != 0)
                    refused(copy, (ErrorCode)topic.ErrorCode);
                else if (SourceChecks.IsRecreated(copy.Source.TopicId, topic.TopicId))
                    refused(copy, ErrorCode.InconsistentTopicId);
                else
                    same.Add(topic.Name!);
            }
        }

        return same;
    }

    // Some sources list the API without keeping epochs. A real leader knows the end of each epoch up to its own.
    private static bool IsUnanswered(OffsetForLeaderEpochResponse.EpochEndOffset answer, Route route) =>
        (ErrorCode)answer.ErrorCode switch
        {
            ErrorCode.None => answer.EndOffset < 0 && (route.SourceEpoch < 0 || route.SourceEpoch >= route.Copy.Last.Epoch),
            var error => error
                is ErrorCode.UnsupportedVersion
                    or ErrorCode.UnsupportedForMessageFormat
                    or ErrorCode.InvalidRequest
                    or ErrorCode.ClusterAuthorizationFailed,
        };

    // Usually the leader has been replaced, which passes. A restored source looks the same, so only the operator can tell.
    private void Outdated(PartitionCopy copy, long logEnd)
    {
        if (copy.Source.TopicId == Uuid.Zero && copy.StopsAtOlderLeader(logEnd))
            return;
        refused(copy, ErrorCode.FencedLeaderEpoch);
        copy.Failed(
            "the source's leader is older than the copied records. If the source was restored from a backup, "
                + "fail the topic over, or delete it here to copy it again"
        );
    }

    private async Task<Dictionary<TopicPartition, long>> ListAsync(List<Route> routes, Func<PartitionCopy, OffsetSpec> spec)
    {
        var request = new ListOffsetsRequest { ReplicaId = -1, TimeoutMs = (int)Limits.RequestTime.TotalMilliseconds / 2 };
        foreach (IGrouping<string, Route> topic in routes.GroupBy(static each => each.Copy.Name.Topic))
        {
            ListOffsetsRequest.ListOffsetsTopic entry = request.Topics.Add();
            entry.Name = topic.Key;
            foreach ((PartitionCopy copy, int sourceEpoch) in topic)
            {
                ListOffsetsRequest.ListOffsetsPartition partition = entry.Partitions.Add();
                (partition.PartitionIndex, partition.CurrentLeaderEpoch) = (copy.Name.Partition, sourceEpoch);
                partition.Timestamp = spec(copy).TimestampMs;
            }
        }

        Dictionary<TopicPartition, PartitionCopy> asked = routes.ToDictionary(static each => each.Copy.Name, static each => each.Copy);
        Dictionary<TopicPartition, long> offsets = [];
        foreach (
            ListOffsetsResponse.ListOffsetsTopicResponse topic in (await connection.SendAsync(request, cancellation: cancellation)).Topics
        )
        {
            foreach (ListOffsetsResponse.ListOffsetsPartitionResponse answer in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, answer.PartitionIndex);
                if (answer.ErrorCode == 0)
                    offsets[name] = answer.Offset;
                else if (asked.TryGetValue(name, out PartitionCopy? copy))
                    refused(copy, (ErrorCode)answer.ErrorCode);
            }
        }

        return offsets;
    }
}
