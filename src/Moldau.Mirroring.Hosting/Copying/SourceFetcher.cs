using System.Runtime.InteropServices;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Protocol.Transport;

namespace Moldau.Mirroring.Hosting.Copying;

/// <summary>Fetches partitions from one broker of the source, as a <c>read_uncommitted</c> consumer does, and appends them.</summary>
internal sealed class SourceFetcher(MirrorHost host, SourceLink link, KafkaClient source, BrokerEndpoint broker)
    : BackgroundLoop(host.Scheduler, "mirror fetcher", host.Node.Memory)
{
    /// <summary>The problem of a partition whose topic was created again at the source.</summary>
    public const string OtherTopic = "the source has another topic with this name";

    private const short FirstVersionByTopicId = 13;

    private readonly FetchSession session = new();
    private readonly int owner = source.Cluster.NextOwner();
    private volatile List<Route> routes = [];
    private int rotation;

    /// <summary>Returns an error of the source as the problem of a partition.</summary>
    public static string Describe(ErrorCode error) =>
        error switch
        {
            ErrorCode.TopicAuthorizationFailed => "the source refuses the mirror's user, which needs Read on the topic",
            ErrorCode.InconsistentTopicId => OtherTopic,
            _ => $"the source answers {error.KafkaName()}",
        };

    /// <summary>Sets the partitions.</summary>
    public void Assign(List<Route> next)
    {
        routes = next;
        Wake();
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        await base.StopAsync();
        await source.Cluster.Links.CloseAsync(owner, new CancellationToken(canceled: true));
    }

    /// <inheritdoc/>
    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        List<Route> all = routes,
            validating = [],
            locating = [];
        Dictionary<TopicPartition, (Route Route, long Offset)> fetching = new(all.Count);
        bool isAnyHeld = false;
        long nowMs = host.NowMs,
            began = host.Time.GetTimestamp();
        // A source without fetch sessions fills its response in the order of the request.
        rotation = (rotation + 1) % all.Count;
        for (int i = 0; i < all.Count; i++)
        {
            Route route = all[(rotation + i) % all.Count];
            (CopyNeed need, long offset) = route.Copy.NeedOf(route.SourceEpoch, nowMs);
            isAnyHeld |= need is not (CopyNeed.Nothing or CopyNeed.Records);
            if (need == CopyNeed.Records)
                fetching[route.Copy.Name] = (route, offset);
            else if (need is CopyNeed.Validation or CopyNeed.Range)
                (need == CopyNeed.Range ? locating : validating).Add(route);
        }

        try
        {
            KafkaConnection connection = await source.Cluster.Links.ConnectAsync(broker, LinkPurpose.Fetch, owner, stopped);
            var questions = new SourceQuestions(connection, Refused, stopped);
            if (validating.Count > 0)
                await questions.ValidateAsync(validating);
            if (locating.Count > 0)
                await questions.LocateAsync(locating, link.Mirror.Definition.Since);
            if (fetching.Count == 0)
                return NextTurn.Within(isAnyHeld ? Limits.FetchPace : Limits.FetchWait);
            long bytes = await FetchAsync(connection, questions, fetching, isAnyHeld ? Limits.FetchPace : Limits.FetchWait, stopped);
            TimeSpan pace = bytes < Limits.FetchBytesMin / 2 ? Limits.FetchPace - host.Time.GetElapsedTime(began) : TimeSpan.Zero;
            return NextTurn.After(TimeSpan.FromTicks(Math.Max(pace.Ticks, link.Throttle(bytes).Ticks)));
        }
        catch (KafkaException failure)
        {
            session.Restart();
            foreach (Route route in all)
                route.Copy.Failed($"broker {broker.Id} of the source: {failure.Message}");
            link.Wake();
            return NextTurn.After(Limits.Backoff);
        }
    }

    private void Refused(PartitionCopy copy, ErrorCode error)
    {
        if (error == ErrorCode.OffsetOutOfRange)
        {
            copy.OutOfRange();
            return;
        }

        copy.Failed(Describe(error));
        link.Wake();
    }

    // Returns the bytes of the records.
    private async Task<long> FetchAsync(
        KafkaConnection connection,
        SourceQuestions questions,
        Dictionary<TopicPartition, (Route Route, long Offset)> asked,
        TimeSpan wait,
        CancellationToken stopped
    )
    {
        using MemoryLease lease = host.Memory.TakeBetween(Limits.FetchBytesMin, Limits.FetchBytesMax);
        bool hasIds = asked.Values.All(static each => each.Route.Copy.Source.TopicId != Uuid.Zero);
        short version = connection.VersionOf(ApiKey.Fetch, hasIds ? short.MaxValue : (short)(FirstVersionByTopicId - 1));
        var request = new FetchRequest
        {
            MaxWaitMs = (int)wait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = (int)Math.Clamp(link.BytesPerSecond / 4 ?? long.MaxValue, 1, lease.Bytes),
        };
        foreach (TopicPartition uninformed in asked.Keys.Where(name => !asked[name].Route.Copy.IsInformed))
            session.Require(uninformed);
        session.Fill(
            request,
            asked.ToDictionary(static each => each.Key, static each => PositionOf(each.Value)),
            version >= FirstVersionByTopicId
        );
        var buffer = new ResponseBuffer();
        long sentMs = host.NowMs;
        FetchResponse response = await connection.FetchAsync(request, buffer, Limits.RequestTime + wait, version).OrCancelled(stopped);
        if (!session.Handle(response))
        {
            buffer.Release();
            return response.ErrorCode is (short)ErrorCode.FetchSessionIdNotFound or (short)ErrorCode.InvalidFetchSessionEpoch
                ? 0
                : throw new MirrorException((ErrorCode)response.ErrorCode, Describe((ErrorCode)response.ErrorCode));
        }

        List<(PartitionCopy Copy, FetchedPartition Fetched)> answers = Take(response, asked, version >= FirstVersionByTopicId, sentMs);
        if (version < FirstVersionByTopicId && answers.Count > 0)
        {
            HashSet<string> same = await questions.SameTopicsAsync(answers.Select(static each => each.Copy));
            answers.RemoveAll(each => !same.Contains(each.Copy.Name.Topic));
        }

        // A session leaves out the partitions that have not changed, and a throttled response leaves out all.
        foreach ((Route route, _) in response.ThrottleTimeMs == 0 ? asked.Values : Enumerable.Empty<(Route, long)>())
            route.Copy.Unchanged(sentMs);
        if (await AppendAsync(answers, stopped))
            buffer.Release();
        return answers.Sum(static each => (long)each.Fetched.Records.Length);
    }

    private static FetchPosition PositionOf((Route Route, long Offset) asked) =>
        new(asked.Route.Copy.Source.TopicId, asked.Offset, LastEpoch: -1, asked.Route.SourceEpoch, Limits.PartitionFetchBytes);

    // Removes the partitions that the response has from those that were asked for, and returns those without an error.
    private List<(PartitionCopy, FetchedPartition)> Take(
        FetchResponse response,
        Dictionary<TopicPartition, (Route Route, long Offset)> asked,
        bool isById,
        long sentMs
    )
    {
        Dictionary<Uuid, string> names = [];
        foreach ((Route route, _) in isById ? asked.Values : Enumerable.Empty<(Route, long)>())
            names[route.Copy.Source.TopicId] = route.Copy.Name.Topic;
        List<(PartitionCopy, FetchedPartition)> answers = [];
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = isById ? names.GetValueOrDefault(topic.TopicId, "") : topic.Topic;
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                if (!asked.Remove(new TopicPartition(name, data.PartitionIndex), out (Route Route, long Offset) question))
                    continue;
                Memory<byte> records = MemoryMarshal.AsMemory(data.Records.Memory);
                if (data.ErrorCode != 0)
                    Refused(question.Route.Copy, (ErrorCode)data.ErrorCode);
                else
                    answers.Add((question.Route.Copy, new(question.Offset, records, data.LogStartOffset, data.HighWatermark, sentMs)));
            }
        }

        return answers;
    }

    // Returns false if a disk hangs, whose thread then still has the response.
    private async Task<bool> AppendAsync(List<(PartitionCopy Copy, FetchedPartition Fetched)> answers, CancellationToken stopped)
    {
        List<PartitionCopy> needingRetention = [];
        List<Task> disks =
        [
            .. answers
                .GroupBy(static each => each.Copy.Partition.Disk)
                .Select(disk =>
                    disk.First()
                        .Copy.Partition.RunBlockingAsync(host.Threads, () =>
                        {
                            PartitionCopy[] left =
                            [
                                .. disk.Where(each => !each.Copy.Append(each.Fetched, link.TombstoneMsOf(each.Copy.Name.Topic)))
                                    .Select(static each => each.Copy),
                            ];
                            lock (needingRetention)
                                needingRetention.AddRange(left);
                        })
                ),
        ];
        if (!await DiskWait.EndsAsync(host, disks, stopped))
            return false;
        if (needingRetention.Count > 0)
            await link.ReadTombstoneMsAsync(source, needingRetention, stopped);
        return true;
    }
}
