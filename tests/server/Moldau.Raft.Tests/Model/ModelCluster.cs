using System.Buffers.Binary;
using Moldau.Protocol;

namespace Moldau.Raft.Tests.Model;

/// <summary>
/// Replicas, three of them voters at first, with a network that loses, delays, repeats and reorders messages and disks that lose unflushed
/// data, and changes of the voters, all from one seed. Checks Raft's safety properties after each event.
/// </summary>
internal sealed class ModelCluster
{
    private readonly Random random;
    private readonly List<Envelope> network = [];
    private readonly List<ModelEntry> entries = [];
    private readonly Dictionary<int, int> leaders = [];
    private readonly List<ModelEntry> committed = [];
    private readonly Dictionary<long, Envelope> asked = [];

    // For each request for the read index, the number of records that were committed before it.
    private readonly Dictionary<long, int> reads = [];
    private long lastToken;
    private bool isCalm;

    /// <param name="seed">The seed.</param>
    /// <param name="replicas">The number of replicas. With more than three, the voters change.</param>
    public ModelCluster(int seed, int replicas = 3)
    {
        random = new Random(seed);
        VoterSet voters = Script.Voters(3);
        Replicas = [.. Enumerable.Range(1, replicas).Select(id => new ModelReplica(id, voters, this))];
        foreach (ModelReplica replica in Replicas)
            replica.Start(NowMs);
    }

    public ModelReplica[] Replicas { get; }

    /// <summary>Gets whether replicas lose durable records, one replica at a time.</summary>
    public bool DamagesLogs { get; init; }

    /// <summary>Gets how often a replica has lost records that it had acknowledged.</summary>
    public int Losses { get; private set; }

    public long NowMs { get; private set; } = 1000;

    public int CommittedCount => committed.Count;

    public int Elections => leaders.Count;

    /// <summary>Gets the number of committed voter sets.</summary>
    public int VoterSets => committed.Count(entry => entry.Control is VotersChange);

    public int Random(int bound) => random.Next(bound);

    public long NextValue() => random.NextInt64();

    public bool CutsPowerNow() => !isCalm && random.Next(500) == 0;

    /// <summary>Runs a number of random events.</summary>
    public void Run(int steps)
    {
        for (int i = 0; i < steps; i++)
        {
            Step();
            if (i % 50 == 0)
                CheckLogsMatch();
        }

        CheckLogsMatch();
    }

    /// <summary>Stops all faults. A leader must then be elected, and all replicas must receive what it commits.</summary>
    public void Settle()
    {
        isCalm = true;
        for (int i = 0; i < 4000; i++)
            Step(mayAppend: false);
        for (int i = 0; i < 50_000 && !EverybodyKnows(); i++)
            Step(mayAppend: false);
        Assert.True(EverybodyKnows(), Describe());
        ModelReplica leader = Replicas.Single(replica => replica.Core.IsLeader);
        long end = leader.Core.Log.EndOffset;
        leader.Append(NowMs, 1);
        for (int i = 0; i < 50_000 && !EverybodyKnows(); i++)
            Step(mayAppend: false);
        Assert.True(EverybodyKnows(), Describe());
        Assert.True(leader.Core.HighWatermark > end);
        CheckLogsMatch();
    }

    public void Send(Envelope envelope)
    {
        if (isCalm || random.Next(10) > 0)
            network.Add(envelope);
        if (!isCalm && random.Next(20) == 0)
            network.Add(envelope);
    }

    /// <summary>Keeps the responses to an earlier run of a replica from the next one, whose correlation ids begin again.</summary>
    public void Disconnect(int id)
    {
        Envelope Orphan(Envelope each) => (each.Request is null ? each.To : each.From) == id ? each with { CorrelationId = -1 } : each;
        for (int i = 0; i < network.Count; i++)
            network[i] = Orphan(network[i]);
        foreach ((long token, Envelope request) in asked.ToArray())
            asked[token] = Orphan(request);
    }

    /// <summary>Sends a response, or checks that a read index covers everything that was committed before its request.</summary>
    public void Answer(long token, RaftResponse response)
    {
        if (reads.Remove(token, out int before) && response is RaftFetchResponse { Error: ErrorCode.None } read)
            Assert.True(read.HighWatermark >= before, $"the read index is {read.HighWatermark}, but {before} records were committed");
        if (asked.Remove(token, out Envelope? request))
            Send(new Envelope(request.To, request.From, request.CorrelationId, null, response));
    }

    /// <summary>
    /// Checks election safety (at most one leader per epoch) and leader completeness (the leader has every committed record).
    /// </summary>
    public void Elected(ModelReplica leader, int epoch)
    {
        if (leaders.TryGetValue(epoch, out int other))
            Assert.Equal(other, leader.Id);
        leaders[epoch] = leader.Id;
        Assert.True(leader.Log.Count >= committed.Count);
        for (int i = 0; i < committed.Count; i++)
            Assert.Same(committed[i], leader.Log[i]);
    }

    /// <summary>Checks state machine safety: a committed record never changes.</summary>
    public void Committed(ModelReplica replica, long highWatermark)
    {
        Assert.True(replica.Log.Count >= highWatermark);
        for (int i = 0; i < highWatermark; i++)
        {
            if (i < committed.Count)
                Assert.Same(committed[i], replica.Log[i]);
            else
                committed.Add(replica.Log[i]);
        }
    }

    public byte[] Encode(List<ModelEntry> content)
    {
        byte[] bytes = new byte[content.Count * 8];
        for (int i = 0; i < content.Count; i++)
        {
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(i * 8), entries.Count);
            entries.Add(content[i]);
        }

        return bytes;
    }

    public List<ModelEntry> Decode(ReadOnlySpan<byte> bytes)
    {
        List<ModelEntry> content = [];
        for (; !bytes.IsEmpty; bytes = bytes[8..])
            content.Add(entries[(int)BinaryPrimitives.ReadInt64LittleEndian(bytes)]);
        return content;
    }

    private string Describe() => string.Join("\n", Replicas.Select(replica => replica.ToString()));

    private bool EverybodyKnows() =>
        Replicas.Where(replica => replica.Core.IsLeader).ToArray() is [ModelReplica leader]
        && Replicas.All(replica => replica.Core.HighWatermark == leader.Core.Log.EndOffset);

    private void Step(bool mayAppend = true)
    {
        ModelReplica replica = Replicas[random.Next(Replicas.Length)];
        switch (random.Next(100))
        {
            case < 45:
                Deliver();
                break;
            case < 60 when replica.HasFlush:
                replica.Flush(NowMs);
                break;
            case < 65 when replica.HasProposal:
                replica.AppendProposed(NowMs);
                break;
            case < 75:
                Advance(random.Next(20));
                break;
            case < 85 when mayAppend && replica.Core.IsLeader:
                replica.Append(NowMs, 1 + random.Next(3));
                break;
            case 86 when !isCalm:
                Advance(random.Next(3000));
                break;
            case 87 when !isCalm && random.Next(4) == 0:
                replica.Crash();
                replica.Start(NowMs);
                break;
            case 88:
                replica.TakeSnapshot();
                break;
            case >= 89 and < 93 when !isCalm && Replicas.Length > 3 && replica.Core.IsLeader:
                ChangeVoters(replica);
                break;
            case 93 when DamagesLogs && !isCalm && random.Next(3) == 0 && Replicas.All(each => each.Core.Loss == default):
                replica.Damage(NowMs);
                Losses += replica.Core.Loss == default ? 0 : 1;
                break;
            case 94 when replica.Core.NeedsHealing:
                replica.HealFrom(Replicas[random.Next(Replicas.Length)], NowMs);
                break;
            case 95 when replica.Core.IsLeader:
                Read(replica);
                break;
            default:
                Advance(1);
                break;
        }
    }

    private void Read(ModelReplica leader)
    {
        reads[++lastToken] = committed.Count;
        leader.Core.Receive(NowMs, lastToken, RaftFetchRequest.ForReadIndex(leader.Core.Epoch));
        leader.Run();
    }

    private void ChangeVoters(ModelReplica leader)
    {
        int id = 1 + random.Next(Replicas.Length);
        RaftRequest change = leader.Core.Voters.Current.Find(id) is null
            ? new RaftAddVoterRequest(Script.Voter(id), random.Next(2) == 0)
            : new RaftRemoveVoterRequest(Script.Key(id));
        leader.Core.Receive(NowMs, ++lastToken, change);
        leader.Run();
        // Under faults the leader confirms few changes, and safety is at stake only once it has proposed one.
        isCalm = random.Next(2) == 0;
        for (int i = 0; isCalm && i < 300 && !leader.HasProposal; i++)
            Step();
        isCalm = false;
    }

    private void Deliver()
    {
        if (network.Count == 0)
            return;
        int at = random.Next(network.Count);
        Envelope envelope = network[at];
        network.RemoveAt(at);
        // Bootstrap servers have the ids -2, -3 and -4.
        ModelReplica to = Replicas[(envelope.To < 0 ? -envelope.To - 1 : envelope.To) - 1];
        if (envelope.Request is RaftVersionsRequest)
        {
            Send(new Envelope(envelope.To, envelope.From, envelope.CorrelationId, null, new RaftVersionsResponse(ErrorCode.None, 0, 1)));
            return;
        }

        if (envelope.Request is not null && !isCalm && random.Next(50) == 0)
        {
            Replicas[envelope.From - 1].Core.Refused(NowMs, envelope.To, envelope.CorrelationId);
            Replicas[envelope.From - 1].Run();
            return;
        }

        if (envelope.Request is { } request)
        {
            asked[++lastToken] = envelope;
            to.Core.Receive(NowMs, lastToken, request);
        }
        else
            to.Core.Answered(NowMs, envelope.From, envelope.CorrelationId, envelope.Response!);

        to.Run();
    }

    private void Advance(int ms)
    {
        NowMs += ms;
        foreach (ModelReplica replica in Replicas)
        {
            if (replica.Core.NextDeadlineMs > NowMs)
                continue;
            replica.Core.Tick(NowMs);
            replica.Run();
        }
    }

    /// <summary>Checks log matching: two logs with a record of the same offset and epoch are equal up to that record.</summary>
    private void CheckLogsMatch()
    {
        for (int i = 0; i < Replicas.Length; i++)
        {
            IReadOnlyList<ModelEntry> a = Replicas[i].Log,
                b = Replicas[(i + 1) % Replicas.Length].Log;
            int last = Math.Min(a.Count, b.Count) - 1;
            while (last >= 0 && a[last].Epoch != b[last].Epoch)
                last--;
            for (; last >= 0; last--)
                Assert.Same(a[last], b[last]);
        }
    }
}
