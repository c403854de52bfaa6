using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Keeps a cluster whose disks were formatted with its old id from replacing its backup. Offsets do not tell, since the new metadata log
/// overtakes the old one. Topic ids do: a cluster continues a backup if it has, or has deleted, one of its topics. Used by one loop.
/// </summary>
/// <param name="services">The services of the backup.</param>
/// <param name="files">The file system.</param>
/// <param name="directory">The directory of the metadata log.</param>
/// <param name="directoryId">Its id, which changes when it is formatted.</param>
internal sealed class HistoryGuard(BackupServices services, IFileSystem files, string directory, Uuid directoryId)
{
    /// <summary>
    /// The file that names the metadata which this node has accepted last. It may have deleted all their topics before a crash.
    /// </summary>
    public const string FileName = OwnFiles.BackupHistory;

    /// <summary>How long a broker that starts waits for metadata that it has found in the backup before it finds them in the log.</summary>
    public static readonly TimeSpan LagTime = TimeSpan.FromSeconds(2);

    private const int FileBytesMax = 1024,
        DeletedMax = 100_000;

    private readonly HashSet<Uuid> deleted = [];
    private readonly long startedMs = services.NowMs;
    private string? remembered;

    /// <summary>Notes topics that the metadata log has deleted. Thread-safe.</summary>
    public void NoteDeleted(IEnumerable<TopicImage> topics)
    {
        lock (deleted)
        {
            if (deleted.Count > DeletedMax)
                deleted.Clear();
            deleted.UnionWith(topics.Select(static topic => topic.Id));
        }
    }

    /// <summary>Returns why a node that has registered must not start; null if it may, or the store does not tell.</summary>
    public async Task<string?> StartAsync(string clusterId, MetadataCache metadata, CancellationToken cancellation)
    {
        await services.TryOnDiskAsync(directory, FileName, () => remembered = AtomicFile.Read(files, directory, FileName, FileBytesMax));
        BackupState? state = await services.AskAtStartAsync(services.Reader.ReadMetadataAsync);
        if (state is { Metadata: null })
            state = await services.ReadAtStartAsync();
        cancellation.ThrowIfCancellationRequested();
        if (state is null || (state.Metadata?.ClusterId ?? clusterId) != clusterId || Continues(state, metadata.Image))
            return null;
        return await metadata.HoldsWithinAsync(image => Continues(state, image), LagTime, services.Scheduler) ? null : Objection(state);
    }

    /// <summary>Checks that the metadata of the cluster may replace those of a backup.</summary>
    /// <exception cref="BackupException">They may not.</exception>
    public void Check(BackupState state, MetadataImage image)
    {
        // Another broker may have saved the first topic a moment before this one learns of it.
        bool isLagging =
            !services.IsForeign(state)
            && state.Metadata?.Offset > image.Provenance.LastContainedOffset
            && BackupKeys.TimeOfMetadata(state.MetadataKey!) >= startedMs;
        if (!isLagging && !Continues(state, image))
            throw new BackupException(Objection(state));
    }

    /// <summary>Remembers the metadata that the cluster has written, or has continued.</summary>
    public async Task RememberAsync(BackupState state, MetadataImage image)
    {
        string text = TextOf(state);
        void Write() => AtomicFile.Write(files, directory, FileName, text);
        if (text != remembered && Continues(state, image) && await services.TryOnDiskAsync(directory, FileName, Write))
            remembered = text;
    }

    /// <summary>Returns whether the cluster has a topic, or has deleted it. Thread-safe.</summary>
    public bool Knows(Uuid topicId, MetadataImage image)
    {
        lock (deleted)
            return image.Topics.Find(topicId) is not null || deleted.Contains(topicId);
    }

    private string TextOf(BackupState state) => $"{directoryId} {state.MetadataKey}";

    private bool Continues(BackupState state, MetadataImage image) =>
        !LiveTopicsOf(state).Any()
        || (state.Metadata is null ? remembered?.StartsWith(TextOf(state), StringComparison.Ordinal) == true : remembered == TextOf(state))
        || (state.Metadata?.Topics.Select(static topic => topic.Id) ?? LiveTopicsOf(state)).Any(topic => Knows(topic, image));

    // If the metadata are lost, the rounds still name the topics. A take-back writes its deleted topics before any metadata.
    private static IEnumerable<Uuid> LiveTopicsOf(BackupState state) =>
        state.Metadata?.LiveTopics.Select(static topic => topic.Id)
        ?? state
            .Logs.Where(static each => each.Value.Log.Status != SavedLogStatus.Final && !each.Value.Round.IsOfTakeBack)
            .Select(static each => each.Key.TopicId)
            .Distinct();

    private string Objection(BackupState state) =>
        $"{services.Store.Address} has a backup of the cluster {state.Metadata?.ClusterId ?? services.Claim.ClusterId} "
        + $"with {LiveTopicsOf(state).Count()} topics, "
        + (
            services.IsForeign(state)
                ? "and this cluster has none of them"
                : "and this cluster has that id but none of them, as after its disks were formatted again"
        )
        + ". The backup has not been changed. Restore "
        + $"it with {services.RestoreCommandFor(state)}. To begin without its data, use another object store or prefix, "
        + "and delete any .moldau_store beside the metadata log";
}
