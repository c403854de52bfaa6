using Moldau.Broker.Requests;
using Moldau.Client.Groups;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Records which members of groups have got their partitions, and where clients fetch afterwards. No API tells whether a consumer without
/// a committed offset has its position, but its first fetch proves it. Thread-safe.
/// </summary>
/// <remarks>Requests name a topic by its name or its id, so partitions are kept under either.</remarks>
internal sealed class FetchWatch
{
    private const int ClosedReadersMax = 1000;

    private readonly Lock gate = new();
    private readonly Dictionary<(string Group, TopicPartition Partition), Claim> claims = [];

    // By the token that is cancelled when the connection closes.
    private readonly Dictionary<CancellationToken, Reader> readers = [];

    // Counts the claims, and so orders them and the fetches.
    private long turn;

    /// <summary>Notes a request of a client.</summary>
    public void Observe(RequestContext context)
    {
        if (context.RequestMessage is not (FetchRequest or JoinGroupRequest or SyncGroupRequest or ConsumerGroupHeartbeatRequest))
            return;
        lock (gate)
        {
            if (context.RequestMessage is FetchRequest fetch)
                ReaderOf(context).Note(fetch, turn);
            else if (context.RequestMessage is JoinGroupRequest join)
                KeepOnly(join.GroupId, join.MemberId, OwnedIn(join));
            else if (context.RequestMessage is SyncGroupRequest sync)
                Assign(sync);
            else if (context.RequestMessage is ConsumerGroupHeartbeatRequest { TopicPartitions: not null } beat)
                Acknowledge(beat);
        }
    }

    /// <summary>Returns the members that have last got a partition, of all groups.</summary>
    public List<(string Group, Claim Claim)> ClaimsOn(TopicPartition partition, Uuid topicId)
    {
        TopicPartition byId = ById(topicId, partition.Partition);
        lock (gate)
            return
            [
                .. claims
                    .Where(each => each.Key.Partition == partition || each.Key.Partition == byId)
                    .Select(static each => (each.Key.Group, each.Value)),
            ];
    }

    /// <summary>Returns, for each connection with a client id, the offset of its first fetch from a partition since a claim.</summary>
    public List<long> FirstFetches(string clientId, TopicPartition partition, Uuid topicId, Claim since)
    {
        TopicPartition byId = ById(topicId, partition.Partition);
        lock (gate)
            return
            [
                .. readers
                    .Values.Where(reader => reader.ClientId == clientId)
                    .Select(reader => reader.FirstOffset(partition, since.Turn) ?? reader.FirstOffset(byId, since.Turn))
                    .OfType<long>(),
            ];
    }

    private static TopicPartition ById(Uuid topic, int partition) => new($"id {topic}", partition);

    private static TopicPartition Named(string topic, Uuid id, int partition) =>
        string.IsNullOrEmpty(topic) ? ById(id, partition) : new(topic, partition);

    // With the eager protocol a member owns nothing while it joins, and looks up all its positions again.
    private static HashSet<TopicPartition> OwnedIn(JoinGroupRequest join)
    {
        try
        {
            return join is { ProtocolType: ConsumerProtocol.Type, Protocols: [var first, ..] }
                ?
                [
                    .. from topic in ConsumerProtocol.ReadSubscription(first.Metadata).OwnedPartitions
                    from partition in topic.Partitions
                    select new TopicPartition(topic.Topic, partition),
                ]
                : [];
        }
        catch (WireFormatException)
        {
            return [];
        }
    }

    private void Assign(SyncGroupRequest sync)
    {
        foreach (var member in sync.Assignments)
        {
            if (ConsumerProtocol.TryReadAssignment(member.Assignment, out MemberAssignment? share))
                Add(sync.GroupId, member.MemberId, share.Partitions);
        }
    }

    private void Acknowledge(ConsumerGroupHeartbeatRequest beat)
    {
        HashSet<TopicPartition> owned =
        [
            .. from topic in beat.TopicPartitions! from each in topic.Partitions select ById(topic.TopicId, each),
        ];
        KeepOnly(beat.GroupId, beat.MemberId, owned);
        Add(beat.GroupId, beat.MemberId, owned);
    }

    private void KeepOnly(string group, string member, HashSet<TopicPartition> owned)
    {
        foreach (((string Group, TopicPartition Partition) key, Claim claim) in claims)
        {
            if (key.Group == group && claim.Member == member && !owned.Contains(key.Partition))
                claims.Remove(key);
        }
    }

    private void Add(string group, string member, IEnumerable<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions.Where(each => claims.GetValueOrDefault((group, each))?.Member != member))
            claims[(group, partition)] = new Claim(member, ++turn);
    }

    private Reader ReaderOf(RequestContext context)
    {
        if (readers.TryGetValue(context.Cancellation, out Reader? reader))
            return reader;
        CancellationToken[] closed = [.. readers.Keys.Where(static each => each.IsCancellationRequested)];
        foreach (CancellationToken connection in closed.Length > ClosedReadersMax ? closed : [])
            readers.Remove(connection);
        return readers[context.Cancellation] = new Reader(context.ClientId ?? "");
    }

    /// <summary>Represents since when a member has a partition.</summary>
    internal sealed record Claim(string Member, long Turn);

    /// <summary>Represents the fetches of a connection.</summary>
    private sealed class Reader(string clientId)
    {
        private readonly Dictionary<TopicPartition, long> session = [];

        // The first fetch in each turn.
        private readonly Dictionary<TopicPartition, List<(long Turn, long Offset)>> firsts = [];

        public string ClientId => clientId;

        public long? FirstOffset(TopicPartition partition, long since) =>
            firsts
                .GetValueOrDefault(partition)
                ?.Where(each => each.Turn >= since)
                .Select(static each => (long?)each.Offset)
                .FirstOrDefault();

        // An incremental fetch names only the changes of its session (KIP-227).
        public void Note(FetchRequest fetch, long turn)
        {
            if (fetch.SessionEpoch <= 0)
                session.Clear();
            foreach (var topic in fetch.ForgottenTopicsData)
            {
                foreach (int partition in topic.Partitions)
                    session.Remove(Named(topic.Topic, topic.TopicId, partition));
            }

            foreach (FetchRequest.FetchTopic topic in fetch.Topics)
            {
                foreach (FetchRequest.FetchPartition partition in topic.Partitions)
                    session[Named(topic.Topic, topic.TopicId, partition.Partition)] = partition.FetchOffset;
            }

            foreach ((TopicPartition partition, long offset) in session)
            {
                if (!firsts.TryGetValue(partition, out List<(long Turn, long Offset)>? offsets))
                    firsts[partition] = offsets = [];
                if (offsets.Count == 0 || offsets[^1].Turn != turn)
                    offsets.Add((turn, offset));
            }
        }
    }
}
