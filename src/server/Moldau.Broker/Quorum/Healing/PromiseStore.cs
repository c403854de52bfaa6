using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>
/// Stores the promises of a replica: its election state in <c>quorum-state</c>, and a copy with the end of its acknowledged records in
/// the <see cref="PromiseFile"/>. Each of the files restores the other. The copy is beside the folder of the log, so that it also
/// shows if the whole folder is missing or an older one. The constructor and methods block. Not thread-safe.
/// </summary>
internal sealed class PromiseStore : IDisposable
{
    private readonly IFileSystem files;
    private readonly string directory;
    private readonly string electionPath;
    private readonly QuorumStateFile election;
    private readonly PromiseFile file;

    // Earlier releases keep the file in the folder. It is the later one if such a release has run since.
    private readonly PromiseFile inFolder;
    private readonly List<Flaw> flaws = [];
    private readonly bool isElectionOutdated;
    private bool isMarked;

    /// <summary>Reads the files, and changes none.</summary>
    public PromiseStore(IFileSystem files, RaftNodeOptions options)
    {
        (this.files, directory, electionPath) = (files, options.MetadataDirectory, Path.Join(options.Folder, QuorumStateFile.Name));
        isMarked = MarkerFile.Promised.Exists(files, directory);
        election = new QuorumStateFile(files, options.Folder);
        file = new PromiseFile(files, directory, options.Core.Local);
        inFolder = new PromiseFile(files, options.Folder, options.Core.Local);
        Promises? copy = new[] { ReadCopy(flaws), inFolder.Read(out _) }.MaxBy(static each => (each?.Election.Epoch, each?.Acknowledged));
        ElectionState? stored = ReadElection(out bool isDamaged);
        bool mayBeShort = copy?.MayBeShort ?? isMarked,
            hasPeers = copy?.HasPeers == true || (mayBeShort && isMarked);
        IsComplete = copy is not null && !mayBeShort && !(stored?.Epoch > copy.Value.Election.Epoch);
        // A replica stores its epoch before it gets records.
        bool isLost =
            isDamaged || (stored is null && (copy is { } known ? known.StoredEpoch >= 0 : isMarked || HasRecords(files, options.Folder)));
        if (isLost || (stored is { } state && copy is { } other && Contradicts(state, other)))
            flaws.Add(Flaw.OfFile(files, electionPath));
        Current = (copy ?? default) with
        {
            Election = Merge(stored ?? ElectionState.Initial, copy?.Election ?? ElectionState.Initial),
            StoredEpoch = stored?.Epoch ?? -1,
            HasLostVotes = options.Endpoints.Count > 0 && (copy?.HasLostVotes ?? isLost),
            HasPeers = hasPeers,
            MayBeShort = options.Endpoints.Count > 0 && mayBeShort && hasPeers,
        };
        isElectionOutdated = isLost || Current.Election != (stored ?? ElectionState.Initial);
    }

    public Promises Current { get; private set; }

    /// <summary>
    /// Gets whether <see cref="Promises.Acknowledged"/> was known at the start to cover everything: it does not if the file was lost, or
    /// if Apache Kafka or an earlier release has run since.
    /// </summary>
    public bool IsComplete { get; }

    /// <summary>Gets the voters that <c>quorum-state</c> had when it was last read. It lists them only before kraft.version 1.</summary>
    public int[] StaticVoters { get; private set; } = [];

    /// <summary>Gets the damage that the start has found.</summary>
    public IReadOnlyList<Flaw> Flaws => flaws;

    /// <summary>Deletes the promises in a directory durably, because its log is about to be replaced by that of another quorum.</summary>
    public static void Delete(IFileSystem files, string directory)
    {
        MarkerFile.Promised.RemoveDurably(files, directory);
        AtomicFile.Remove(files, directory, PromiseFile.Name);
    }

    /// <summary>Returns what a replica with this log has lost.</summary>
    public ReplicaLoss LossOf(OffsetAndEpoch logEnd) =>
        new(logEnd.CompareTo(Current.Acknowledged) < 0 ? Current.Acknowledged : null, Current.HasLostVotes)
        {
            MayBeShort = Current.MayBeShort,
        };

    /// <summary>Stores the promises of a core that is about to start, and restores <c>quorum-state</c> if necessary.</summary>
    public void Open(RaftCore core)
    {
        Current = Of(core);
        if (isElectionOutdated)
            Rewrite(core.Voters);
        else
            Save(Current);
        if (files.FileExists(inFolder.Path))
            files.DeleteFile(inFolder.Path);
    }

    /// <summary>Returns whether the promises of a core, apart from its election state, are stored. Commits cause no write.</summary>
    public bool Covers(RaftCore core) => Of(core) with { Committed = Current.Committed } == Current;

    /// <summary>Stores the promises of a core, apart from its election state.</summary>
    public void Save(RaftCore core) => Save(Of(core));

    /// <summary>Stores another end of the acknowledged records.</summary>
    public void Save(OffsetAndEpoch acknowledged, bool hasPeers) => Save(Current with { Acknowledged = acknowledged, HasPeers = hasPeers });

    /// <summary>Stores that the operator has given up whatever the log lacks.</summary>
    public void GiveUp() => Save(Current with { MayBeShort = false, HasForgotten = false });

    /// <summary>Stores the election state. The copy comes first: a later epoch in <c>quorum-state</c> shows another writer.</summary>
    public void Save(PersistElection persist)
    {
        Save(Current with { Election = persist.State, HasLostVotes = persist.HasLostVotes });
        election.Write(persist.State, persist.KRaftVersion, persist.Voters);
        Current = Current with { StoredEpoch = persist.State.Epoch };
    }

    /// <summary>Writes the files again.</summary>
    public void Rewrite(VoterHistory voters)
    {
        isMarked = MarkerFile.Promised.Exists(files, directory);
        file.Dispose();
        Save(new PersistElection(Current.Election, voters.KRaftVersion, voters.Current) { HasLostVotes = Current.HasLostVotes });
    }

    /// <summary>Compares the files with what this run has stored, and returns their flaws.</summary>
    public List<Flaw> Check()
    {
        List<Flaw> found = [];
        if (
            ReadCopy(found) is var copy
            && found.Count == 0
            && (copy is null || copy.Value with { StoredEpoch = Current.StoredEpoch } != Current)
        )
            found.Add(Flaw.OfFile(files, file.Path));
        if (isMarked && !MarkerFile.Promised.Exists(files, directory))
            found.Add(Flaw.OfFile(files, Path.Join(directory, MarkerFile.Promised.Name)));
        ElectionState? stored = ReadElection(out _);
        bool isSame =
            stored is { } state
            && (state.Epoch, state.LeaderId) == (Current.Election.Epoch, Current.Election.LeaderId)
            && IsSameVote(state.Voted, Current.Election.Voted);
        if (!isSame && Current.StoredEpoch >= 0)
            found.Add(Flaw.OfFile(files, electionPath));
        return found;
    }

    public void Dispose() => file.Dispose();

    private static bool HasRecords(IFileSystem files, string folder) =>
        LogSurvey.SegmentsIn(files, folder).Any(name => files.FileLength(Path.Join(folder, name)) > 0);

    // Within an epoch, a state that has a vote or a leader is the safer one.
    private static ElectionState Merge(ElectionState stored, ElectionState copy) =>
        stored.Epoch > copy.Epoch ? stored
        : stored.Epoch < copy.Epoch ? copy
        : new ElectionState(copy.Epoch, copy.LeaderId >= 0 ? copy.LeaderId : stored.LeaderId, copy.Voted ?? stored.Voted);

    // A crash between the two writes leaves the earlier epoch, or the same one with less or more.
    private static bool Contradicts(ElectionState stored, Promises copy) =>
        stored.Epoch == copy.Election.Epoch
            ? (stored.LeaderId >= 0 && copy.Election.LeaderId >= 0 && stored.LeaderId != copy.Election.LeaderId)
                || (stored.Voted is not null && copy.Election.Voted is not null && !IsSameVote(stored.Voted, copy.Election.Voted))
            : stored.Epoch < copy.Election.Epoch && stored.Epoch != copy.StoredEpoch;

    // Version 0 of quorum-state has no directory ids.
    private static bool IsSameVote(ReplicaKey? stored, ReplicaKey? known) =>
        stored == known || (stored is { HasDirectory: false } vote && vote.Id == known?.Id);

    // While records are lost, the voters in the log may be outdated.
    private Promises Of(RaftCore core) =>
        Current with
        {
            Acknowledged = core.Acknowledged,
            Committed = core.Committed,
            HasPeers = core.Loss.HasAllRecords ? !core.IsOnlyVoter : Current.HasPeers,
            MayBeShort = core.Loss.MayBeShort,
            HasForgotten = core.HasForgotten,
        };

    private void Save(Promises promises)
    {
        file.Write(promises);
        if (promises.HasPeers && !isMarked)
            MarkerFile.Promised.WriteDurably(files, directory);
        else if (!promises.HasPeers && isMarked)
            MarkerFile.Promised.RemoveDurably(files, directory);
        (Current, isMarked) = (promises, promises.HasPeers);
    }

    private Promises? ReadCopy(List<Flaw> found)
    {
        Promises? copy = file.Read(out bool isDamaged);
        if (isDamaged)
            found.Add(Flaw.OfFile(files, file.Path));
        return copy;
    }

    private ElectionState? ReadElection(out bool isDamaged)
    {
        isDamaged = false;
        try
        {
            if (!files.FileExists(electionPath))
                return null;
            (ElectionState state, StaticVoters) = election.Read();
            return state;
        }
        catch (IOException damaged) when (damaged is MetadataLogCorruptException or CheckpointException)
        {
            isDamaged = true;
            return null;
        }
    }
}
