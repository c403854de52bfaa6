using Moldau.Broker.Partitions;
using Moldau.Broker.Replication;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Node.Monitoring.Lag;

/// <summary>
/// Asks the leaders of partitions that have no replica in sync on this node: for the ends with one request to each leader, and for the
/// times of records with a fetch for each. A time is asked for once, so that a group that stands still costs nothing. Used by one caller at
/// a time.
/// </summary>
internal sealed class LeaderLookups(Func<BrokerId, LeaderConnection> connect, IScheduler scheduler)
{
    /// <summary>
    /// Maximum number of record times that one scrape asks another leader for. Each costs a batch of records. The other groups have no lag
    /// in seconds there until their turn.
    /// </summary>
    internal const int RecordTimesPerLeader = 20;

    /// <summary>
    /// How long a scrape waits for the ends of partitions on other nodes. Groups that depend on a silent node have no series meanwhile.
    /// </summary>
    private static readonly TimeSpan GroupLagTime = TimeSpan.FromSeconds(2);

    private const short HighestListOffsets = 7,
        HighestFetch = 12;

    // The first batch is returned even if it is larger. Small ones at the place are usually control batches, with the next record behind
    // them.
    private const int FetchBytes = 4096;

    private readonly SortedDictionary<int, LeaderConnection> connections = [];
    private Dictionary<Place, RecordSearch> searches = [];
    private long scrape;

    /// <summary>Adds what follows each place. Places whose leader does not answer in time are left out.</summary>
    public async Task FindAsync(IReadOnlyList<Place> places, Dictionary<Place, Following> found)
    {
        Begin(places);
        List<(LeaderConnection Leader, Task<List<(Place, Following)>> Answer)> asked = [];
        foreach (
            IGrouping<int, Place> ofLeader in places
                .Where(static place => place.Registration.HasLeader)
                .GroupBy(static place => place.Registration.Leader)
        )
        {
            if (!connections.TryGetValue(ofLeader.Key, out LeaderConnection? leader))
                connections.Add(ofLeader.Key, leader = connect(new BrokerId(ofLeader.Key)));
            asked.Add((leader, AskAsync(leader, [.. ofLeader])));
        }

        long begun = scheduler.Time.GetTimestamp();
        foreach ((LeaderConnection leader, Task<List<(Place, Following)>> answer) in asked)
        {
            TimeSpan left = GroupLagTime - scheduler.Time.GetElapsedTime(begun);
            // The connection is closed, which ends the request: the next one would wait for its answer.
            if (!await answer.EndsWithinAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, scheduler))
                leader.Disconnect();
            foreach ((Place place, Following following) in await answer)
                found[place] = following;
        }

        foreach (LeaderConnection unused in connections.Values.Except(asked.Select(static each => each.Leader)).ToArray())
        {
            connections.Remove(unused.Id.Value);
            await unused.CloseAsync();
        }
    }

    /// <summary>Closes the connections.</summary>
    public async Task CloseAsync()
    {
        foreach (LeaderConnection connection in connections.Values.ToArray())
            await connection.CloseAsync();
    }

    // Forgets the searches of groups and topics that are gone.
    private void Begin(IReadOnlyList<Place> places)
    {
        scrape++;
        var known = searches.ToDictionary(static search => search.Key.Key, static search => search.Value);
        searches = places.ToDictionary(static place => place, place => known.GetValueOrDefault(place.Key) ?? new RecordSearch());
        foreach ((Place place, RecordSearch search) in searches)
            search.Begin(place.Offset);
    }

    private async Task<List<(Place, Following)>> AskAsync(LeaderConnection leader, Place[] places)
    {
        Dictionary<TopicPartition, long> ends = [],
            starts = [];
        try
        {
            ends = await FindOffsetsAsync(leader, places.Select(static place => place.Partition).Distinct(), SpecialOffsets.Latest);
            if (
                places.Where(static place => !place.IsCommitted).Select(static place => place.Partition).Distinct().ToArray()
                is [_, ..] open
            )
                starts = await FindOffsetsAsync(leader, open, SpecialOffsets.Earliest);
            bool LacksTime(Place place) =>
                place.IsCommitted && ends.TryGetValue(place.Partition, out long end) && searches[place].Until(end).NextRecordMs is null;
            await FindTimesAsync(leader, [.. places.Where(LacksTime)]);
        }
        catch (Exception e) when (e is KafkaException or OperationCanceledException)
        {
            // The fetchers of this node report a leader that cannot be reached. A cancelled connection: the node is stopping.
        }

        return
        [
            .. places
                .Where(place => ends.ContainsKey(place.Partition) && (place.IsCommitted || starts.ContainsKey(place.Partition)))
                .Select(place => (place, After(place, ends[place.Partition]))),
        ];

        Following After(Place place, long end) =>
            place.IsCommitted ? searches[place].Until(end) : new Following(end, null, starts[place.Partition]);
    }

    // The next record of a group that moves is another one at each scrape, so that a leader may have more of them than one scrape asks for.
    // The places that were asked for longest ago come first.
    private async Task FindTimesAsync(LeaderConnection leader, Place[] places)
    {
        foreach (Place place in places.OrderBy(place => searches[place].LastScrape).Take(RecordTimesPerLeader))
        {
            searches[place].LastScrape = scrape;
            await FindTimeAsync(leader, place.Partition, searches[place]);
        }
    }

    private static async Task FindTimeAsync(LeaderConnection leader, TopicPartition partition, RecordSearch search)
    {
        (ErrorCode error, RecordBytes records) = await FetchAsync(leader, partition, search.Offset);
        if (
            error == ErrorCode.OffsetOutOfRange
            && (await FindOffsetsAsync(leader, [partition], SpecialOffsets.Earliest)).TryGetValue(partition, out long start)
            && start > search.Offset
        )
        {
            search.SkipTo(start);
            (error, records) = await FetchAsync(leader, partition, start);
        }

        if (error == ErrorCode.None)
            search.Read(records.Memory.Span);
    }

    private static async Task<Dictionary<TopicPartition, long>> FindOffsetsAsync(
        LeaderConnection leader,
        IEnumerable<TopicPartition> partitions,
        long timestamp
    ) =>
        OffsetQuestions.Found(
            await leader.AskAsync(OffsetQuestions.For(timestamp, partitions.Select(static each => (each, -1))), HighestListOffsets)
        );

    private static async Task<(ErrorCode Error, RecordBytes Records)> FetchAsync(
        LeaderConnection leader,
        TopicPartition partition,
        long offset
    )
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 0,
            MinBytes = 0,
            MaxBytes = FetchBytes,
            SessionEpoch = -1,
        };
        FetchRequest.FetchTopic topic = request.Topics.Add();
        topic.Topic = partition.Topic;
        FetchRequest.FetchPartition asked = topic.Partitions.Add();
        asked.Partition = partition.Partition;
        asked.FetchOffset = offset;
        asked.PartitionMaxBytes = FetchBytes;
        FetchResponse response = await leader.AskAsync(request, HighestFetch);
        return response.Responses is [{ Partitions: [var answer] }]
            ? ((ErrorCode)answer.ErrorCode, answer.Records)
            : ((ErrorCode)response.ErrorCode, RecordBytes.Empty);
    }
}
