using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Raft;
using Moldau.Simulation;
using Moldau.Simulation.Disk;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>
/// Runs a metadata quorum that starts with three voters, each node on its own simulated machine. Other controllers and brokers can join.
/// </summary>
internal sealed class QuorumCluster : IDisposable
{
    private readonly SimulatedWorld world;
    private readonly SortedDictionary<int, SimulatedHost> machines = [];
    private readonly SortedDictionary<int, QuorumMember> members = [];
    private readonly SortedDictionary<int, QuorumVoter> voters = [];

    /// <summary>Starts the voters and waits for a leader.</summary>
    public QuorumCluster(ulong seed, bool hasStaticVoters = false)
    {
        world = new SimulatedWorld(seed);
        for (int id = 1; id <= 3; id++)
            Join(new QuorumMember(id) { HasStaticVoters = hasStaticVoters });
        WaitFor(() => Leader is not null);
    }

    /// <summary>Gets the running voters.</summary>
    public IReadOnlyList<QuorumVoter> Running => [.. voters.Values.Where(voter => voter.IsRunning)];

    /// <summary>Gets the leader of the highest epoch, once it has committed the first record of its epoch; null if there is none.</summary>
    public QuorumVoter? Leader =>
        Running.Where(voter => voter.Leads).MaxBy(voter => voter.Raft.Status.Epoch) is { } leader
        && leader.Listener.Events.Contains($"leader {leader.Id} in {leader.Raft.Status.Epoch}")
            ? leader
            : null;

    public long NowMs => world.NowTicks / TimeSpan.TicksPerMillisecond;

    public void WaitFor(Func<bool> condition) => world.RunUntil(condition, TimeSpan.FromMinutes(1));

    /// <summary>Adds a machine and starts a node on it.</summary>
    public QuorumVoter Join(QuorumMember member)
    {
        members[member.Id] = member;
        machines[member.Id] = world.AddHost(QuorumMember.HostOf(member.Id));
        return Start(member.Id);
    }

    public QuorumVoter Start(int id)
    {
        var voter = new QuorumVoter(members[id], machines[id].Start());
        voters[id] = voter;
        _ = voter.StartAsync();
        WaitFor(() => voter.IsRunning);
        return voter;
    }

    /// <summary>Ends the process of a voter like <c>kill -9</c>.</summary>
    public void Kill(int id)
    {
        machines[id].Kill();
        voters.Remove(id);
    }

    /// <summary>Replaces the disk of a node that does not run, and changes its configuration.</summary>
    public void ReplaceDisk(int id, Func<QuorumMember, QuorumMember>? change = null)
    {
        machines[id].Disk.Rename(QuorumMember.Directory, "/broken");
        members[id] = change?.Invoke(members[id]) ?? members[id];
    }

    /// <summary>
    /// Sends a change of the voters to the leader, again while it has to wait for something. Returns the first other response.
    /// </summary>
    public ErrorCode Change(RaftVoterChangeRequest change)
    {
        while (true)
        {
            RaftResponse? response = null;
            QuorumVoter leader = Leader!;
            Complete(leader.RunAsync(async () => response = await leader.Raft.ReceiveAsync(change)));
            if (response!.Error != ErrorCode.RequestTimedOut)
                return response.Error;
            Pass(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Adds a running node to the voters.</summary>
    public ErrorCode Add(QuorumVoter node) =>
        Change(new RaftAddVoterRequest(new VoterNode(node.Key, [members[node.Id].Endpoint], 0, 0), AckWhenCommitted: true));

    /// <summary>Lets no message pass between a voter and the others until <see cref="Heal"/>.</summary>
    public void Isolate(int id)
    {
        SimulatedHost isolated = machines[id];
        foreach (SimulatedHost other in machines.Values)
        {
            if (other == isolated)
                continue;
            world.Network.Block(isolated, other);
            world.Network.Block(other, isolated);
        }
    }

    public void Heal() => world.Network.Heal();

    /// <summary>Sets the wall clocks of all machines.</summary>
    public void MoveClocks(TimeSpan by)
    {
        foreach (SimulatedHost machine in machines.Values)
            machine.MoveClock(by);
    }

    public SimulatedHost MachineOf(int id) => machines[id];

    public DiskFaults FaultsOf(int id) => machines[id].Disk.Faults;

    public void Pass(TimeSpan time)
    {
        long end = world.NowTicks + time.Ticks;
        WaitFor(() => world.NowTicks >= end);
    }

    /// <summary>Stops a voter like SIGTERM.</summary>
    public void Stop(int id)
    {
        QuorumVoter voter = voters[id];
        Complete(voter.RunAsync(voter.StopAsync));
        Kill(id);
    }

    /// <summary>
    /// Takes a snapshot of everything that the leader has committed: topics with these numbers. Returns its end offset. The leader deletes
    /// the log before it.
    /// </summary>
    public long TakeSnapshot(int topics)
    {
        QuorumVoter leader = Leader!;
        var id = new OffsetAndEpoch(leader.Listener.NextOffset, leader.Raft.Status.Epoch);
        Complete(
            leader.RunAsync(() =>
                leader.Raft.CreateSnapshotAsync(id, 0, Enumerable.Range(0, topics).Select(i => RaftNodeTests.Topic($"t{i}")))
            )
        );
        return id.Offset;
    }

    /// <summary>Appends topics on the leader, one batch each, and waits until all running voters have committed them.</summary>
    public void Commit(int from, int count)
    {
        QuorumVoter leader = Leader!;
        long last = -1;
        for (int i = from; i < from + count; i++)
            last = leader.Raft.Append(leader.Raft.Status.Epoch, [RaftNodeTests.Topic($"t{i}")]);
        WaitFor(() => Running.All(voter => voter.Listener.NextOffset > last));
    }

    /// <summary>Returns the names of the topics that a voter has committed, with their offsets.</summary>
    public static IEnumerable<(long Offset, string Name)> TopicsOf(QuorumVoter voter) =>
        voter.Listener.Records.Select(entry => (entry.Offset, ((TopicRecord)entry.Record.Message).Name));

    public void Dispose() => world.Dispose();

    private void Complete(Task operation)
    {
        WaitFor(() => operation.IsCompleted);
        operation.GetAwaiter().GetResult();
    }
}
