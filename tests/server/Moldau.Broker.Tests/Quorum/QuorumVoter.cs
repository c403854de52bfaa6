using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Handlers;
using Moldau.Broker.Publishing;
using Moldau.Broker.Quorum;
using Moldau.Broker.Quorum.Formatting;
using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Requests;
using Moldau.Broker.Requests.Connections;
using Moldau.Protocol;
using Moldau.Raft;
using Moldau.Runtime;
using Moldau.Simulation;
using Moldau.Storage;
using Moldau.Storage.Integrity;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>
/// Represents one run of a member on its own machine: its logs, its replica of the metadata log, and a controller listener.
/// </summary>
internal sealed class QuorumVoter(QuorumMember member, SimulatedProcess process) : ILogListener
{
    private LogStore? store;

    public int Id => member.Id;

    public RaftNode Raft { get; private set; } = null!;

    /// <summary>Gets the node id and the id of the directory.</summary>
    public ReplicaKey Key { get; private set; }

    public RecordingListener Listener { get; } = new();

    /// <summary>Gets the reports of damage in this run.</summary>
    public List<DamagedFile> Damage { get; } = [];

    /// <summary>Gets whether the voter has started.</summary>
    public bool IsRunning { get; private set; }

    public bool Leads => IsRunning && Raft.Status.LeaderId == Id;

    /// <summary>Formats the directory if needed and starts. Runs on the machine.</summary>
    public Task StartAsync() => process.Scheduler.Start("voter", async () =>
        {
            await new StorageFormatter(process.Files, process.Scheduler).FormatAsync(member.Format);
            Key = new ReplicaKey(
                Id,
                LogDirectorySet.Load(process.Files, [QuorumMember.Directory]).Formatted[QuorumMember.Directory].DirectoryId!.Value
            );
            store = await LogStore.OpenAsync(
                new LogStoreOptions
                {
                    Directories = [QuorumMember.Directory],
                    Inspect = MetadataInspection.For(process.Files, member.Options(Key.DirectoryId)),
                },
                process.Files,
                process.Scheduler,
                NullLogger.Instance
            );
            store.Listener = this;
            Raft = new RaftNode(member.Options(Key.DirectoryId), process.Files, process.Transport, process.Scheduler, NullLogger.Instance);
            Raft.Register(Listener);
            await Raft.StartAsync(store, CancellationToken.None);
            if (member.IsController)
                Serve();
            IsRunning = true;
        });

    /// <summary>Stops the replica, which resigns if it leads, and closes its logs.</summary>
    public async Task StopAsync()
    {
        IsRunning = false;
        await Raft.StopAsync();
        await store!.CloseAsync(true);
    }

    /// <summary>Runs an operation on the machine.</summary>
    public Task RunAsync(Func<Task> operation) => process.Scheduler.Start("operation", operation);

    public void Appended(PartitionLog log) { }

    public void Flushed(PartitionLog log)
    {
        if (log.Partition == RaftNode.Partition)
            Raft.LogFlushed();
    }

    public void FileDamaged(DamagedFile file) => Damage.Add(file);

    public void Failed(LogDirectory failed, Exception cause) => Raft.LogFlushed();

    private void Serve()
    {
        var changes = new VoterChangeForwarder(Raft, QuorumMember.ClusterId);
        HandlerTable? table = null;
        table = new HandlerTable([
            new ApiVersionsHandler(() => table!, new MetadataCache(), QuorumMember.ClusterId, Id, () => Raft.Status.KRaftVersion),
            QuorumHandlerList.CreateFetch(Raft),
            .. QuorumHandlerList.Create(Raft),
            new AddRaftVoterHandler(changes),
            new RemoveRaftVoterHandler(changes),
            new UpdateRaftVoterHandler(changes),
        ]);
        var parts = new ServerParts(
            new NetworkOptions(),
            table,
            process.Scheduler,
            new BufferPool(),
            new ResponseWriters(),
            NullLogger.Instance,
            failure => throw failure
        );
        var server = new NetworkServer(parts, process.Transport);
        server.Bind(
            new ListenerEndpoint(QuorumMember.Listener, "PLAINTEXT", member.Endpoint.Host, member.Endpoint.Port, ListenerKind.Controller)
        );
        server.Start(table, static _ => true);
    }
}
