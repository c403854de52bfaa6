using System.Runtime.InteropServices;
using Moldau.Client;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Client.Consuming;
using Moldau.Client.Waiting;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Mirroring.Service.Copying;

/// <summary>Fetches partitions from one broker of the source, as a <c>read_uncommitted</c> consumer does, and appends them.</summary>
internal sealed class SourceFetcher(MirrorHost host, SourceLink link, KafkaClient source, BrokerEndpoint broker)
    : BackgroundLoop(host.Scheduler, "mirror fetcher", host.Node.Memory)
{
    /// <summary>The problem of a partition whose topic was created again at the source.</summary>
    public const string OtherTopic = "the source has another topic with this name";

    private const short FirstVersionByTopicId = 13;

    private readonly FetchSession session = new();
    private readonly int owner = source.Cluster.NextOwner();
    private readonly Dictionary<TopicPartition, (Route Route, long Offset)> fetching = [];

    // They take turns, because the session keeps the one of the last request. With thousands of partitions each is a large object.
    private Dictionary<TopicPartition, FetchPosition> wanted = [],
        wantedBefore = [];
    private volatile List<Route> routes = [];
    private int rotation;

    // What a fetch asks for. It halves after a failure, because a slow link may not deliver more within the time limit.
    private long window = Limits.FetchBytesMin;

    public IEnumerable<PartitionCopy> Copies => routes.Select(static each => each.Copy);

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
        fetching.Clear();
        long began = host.Time.GetTimestamp();
        try
        {
            KafkaConnection connection = await source.Cluster.Links.ConnectAsync(broker, LinkPurpose.Fetch, owner, stopped);
            bool isAnyHeld = false;
            long nowMs = host.NowMs;
            // A source without fetch sessions fills its response in the order of the request.
            rotation = (rotation + 1) % all.Count;
            for (int i = 0; i < all.Count; i++)
            {
                Route route = all[(rotation + i) % all.Count];
                (CopyNeed need, long offset) = route.Copy.NeedOf(route.SourceEpoch, connection, nowMs);
                isAnyHeld |= need is not (CopyNeed.Nothing or CopyNeed.Records);
                if (need == CopyNeed.Records)
                    fetching[route.Copy.Name] = (route, offset);
                else if (need is CopyNeed.Validation or CopyNeed.Range)
                    (need == CopyNeed.Range ? locating : validating).Add(route);
            }

            var questions = new SourceQuestions(connection, Refused, stopped);
            if (validating.Count > 0)
                await questions.ValidateAsync(validating);
            if (locating.Count > 0)
                await questions.LocateAsync(locating, link.Mirror.Definition.Since);
            if (fetching.Count == 0)
                return NextTurn.Within(isAnyHeld ? Limits.FetchPace : Limits.FetchWait);
            long bytes = await FetchAsync(connection, questions, isAnyHeld ? Limits.FetchPace : Limits.FetchWait, stopped);
            TimeSpan least = Limits.FetchPace * Math.Max(1, (double)all.Count / Limits.PartitionsPerPace);
            TimeSpan pace = bytes < Limits.FetchBytesMin / 2 ? least - host.Time.GetElapsedTime(began) : TimeSpan.Zero;
            return NextTurn.After(TimeSpan.FromTicks(Math.Max(pace.Ticks, link.Throttle(bytes).Ticks)));
        }
        catch (Exception failure) when (SourceClient.IsFailure(failure))
        {
            session.Restart();
            window = Math.Max(window / 2, Limits.SlowFetchBytes);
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
    private async Task<long> FetchAsync(KafkaConnection connection, SourceQuestions questions, TimeSpan wait, CancellationToken stopped)
    {
        using MemoryLease lease = host.Memory.TakeBetween(Limits.FetchBytesMin, window);
        bool hasIds = fetching.Values.All(static each => each.Route.Copy.Source.TopicId != Uuid.Zero);
        short version = connection.VersionOf(ApiKey.Fetch, hasIds ? short.MaxValue : (short)(FirstVersionByTopicId - 1));
        var request = new FetchRequest
        {
            MaxWaitMs = (int)wait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = (int)Math.Clamp(link.BytesPerSecond / 4 ?? long.MaxValue, 1, lease.Bytes),
        };
        (wanted, wantedBefore) = (wantedBefore, wanted);
        wanted.Clear();
        foreach ((TopicPartition name, ((PartitionCopy copy, int epoch), long offset)) in fetching)
        {
            wanted[name] = new FetchPosition(copy.Source.TopicId, offset, LastEpoch: -1, epoch, Limits.PartitionFetchBytes);
            if (!copy.IsInformed)
                session.Require(name);
        }

        session.Fill(request, wanted, version >= FirstVersionByTopicId);
        var buffer = new ResponseBuffer();
        long sentMs = host.NowMs;
        TimeSpan timeout = source.Cluster.Options.RequestTimeout + wait;
        FetchResponse response = await connection.FetchAsync(request, buffer, timeout, version).OrCancelled(stopped);
        bool isQuick = host.NowMs - sentMs < timeout.TotalMilliseconds / 4;
        if (!session.Handle(response))
        {
            buffer.Release();
            return response.ErrorCode is (short)ErrorCode.FetchSessionIdNotFound or (short)ErrorCode.InvalidFetchSessionEpoch
                ? 0
                : throw new MirrorException((ErrorCode)response.ErrorCode, Describe((ErrorCode)response.ErrorCode));
        }

        List<(PartitionCopy Copy, FetchedPartition Fetched)> answers = Take(response, version >= FirstVersionByTopicId, sentMs);
        if (version < FirstVersionByTopicId && answers.Count > 0)
        {
            HashSet<string> same = await questions.SameTopicsAsync(answers.Select(static each => each.Copy));
            answers.RemoveAll(each => !same.Contains(each.Copy.Name.Topic));
        }

        // A session leaves out the partitions that have not changed, and a throttled response leaves out all.
        foreach ((Route route, _) in response.ThrottleTimeMs == 0 ? fetching.Values : Enumerable.Empty<(Route, long)>())
            route.Copy.Unchanged(sentMs);
        long bytes = answers.Sum(static each => (long)each.Fetched.Records.Length);
        if (isQuick && bytes >= window / 2)
            window = Math.Min(window * 2, Limits.FetchBytesMax);
        if (link.Schemas is { } schemas)
            await schemas.PassAsync(answers, stopped);
        List<(PartitionCopy Copy, FetchedPartition Fetched)>? left = await AppendAsync(answers, stopped);
        if (left is { Count: > 0 })
        {
            await link.ReadTombstoneMsAsync(source, [.. left.Select(static each => each.Copy)], stopped);
            left = await AppendAsync(left, stopped);
        }

        if (left is not null)
            buffer.Release();
        if (response.ThrottleTimeMs == 0)
            NoteEmpty(answers, isAllEmpty: bytes == 0, first: request.SessionEpoch <= 0 ? wanted.Keys.First() : null);
        return bytes;
    }

    // Some brokers have offsets without a batch at the end of a compacted log. Nothing tells those from a read that has failed. Other
    // partitions may have filled the response, but not before the first one of a full request (KIP-74), and each is the first in turn.
    private static void NoteEmpty(List<(PartitionCopy Copy, FetchedPartition Fetched)> answers, bool isAllEmpty, TopicPartition? first)
    {
        foreach ((PartitionCopy copy, FetchedPartition fetched) in answers)
        {
            if (!fetched.Records.IsEmpty || fetched.FetchOffset >= fetched.End || !(isAllEmpty || copy.Name == first))
                continue;
            // Beside others, a read from tiered storage may just be late.
            if (!copy.SkipsComparison(fetched) && isAllEmpty)
                copy.Failed($"the source returns no records from offset {fetched.FetchOffset}, although its end is {fetched.End}");
        }
    }

    // Removes the partitions that the response has from those that were asked for, and returns those without an error.
    private List<(PartitionCopy, FetchedPartition)> Take(FetchResponse response, bool isById, long sentMs)
    {
        Dictionary<Uuid, string> names = [];
        foreach ((Route route, _) in isById ? fetching.Values : Enumerable.Empty<(Route, long)>())
            names[route.Copy.Source.TopicId] = route.Copy.Name.Topic;
        List<(PartitionCopy, FetchedPartition)> answers = [];
        foreach (FetchResponse.FetchableTopicResponse topic in response.Responses)
        {
            string name = isById ? names.GetValueOrDefault(topic.TopicId, "") : topic.Topic;
            foreach (FetchResponse.PartitionData data in topic.Partitions)
            {
                if (!fetching.Remove(new TopicPartition(name, data.PartitionIndex), out (Route Route, long Offset) question))
                    continue;
                Memory<byte> records = MemoryMarshal.AsMemory(data.Records.Memory);
                if (data.ErrorCode != 0)
                    Refused(question.Route.Copy, (ErrorCode)data.ErrorCode);
                else
                    answers.Add(
                        (
                            question.Route.Copy,
                            new(question.Route.SourceEpoch, question.Offset, records, data.LogStartOffset, data.HighWatermark, sentMs)
                        )
                    );
            }
        }

        return answers;
    }

    // Returns the answers that need the source's delete.retention.ms; null if a disk hangs, whose thread then still has the response.
    private async Task<List<(PartitionCopy, FetchedPartition)>?> AppendAsync(
        List<(PartitionCopy Copy, FetchedPartition Fetched)> answers,
        CancellationToken stopped
    )
    {
        bool[] isDone = new bool[answers.Count];
        bool hasEnded = await DiskWork.RunAsync(
            host,
            answers.Index(),
            static each => each.Item.Copy,
            disk =>
            {
                foreach ((int index, (PartitionCopy copy, FetchedPartition fetched)) in disk)
                    isDone[index] = copy.Append(fetched, link.TombstoneMsOf(copy.Name.Topic));
            },
            stopped
        );
        return hasEnded ? [.. answers.Where((_, index) => !isDone[index])] : null;
    }
}
