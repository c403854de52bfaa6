using System.Globalization;
using System.Security.Cryptography;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Checkpoints;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups;

/// <summary>
/// Keeps the time of each round in the metadata directory before the round is written. A later round of this broker in the backup then
/// shows that the directory is an older copy (docs/design/damage.md#witnesses).
/// </summary>
internal sealed class RoundNote(BackupServices services, IFileSystem files, LogStore store, string directory)
{
    private const string FileName = OwnFiles.BackupRound;
    private const int FileBytesMax = 128;

    // A disk may begin to hang, and the last round of a stop has little time.
    private static readonly TimeSpan CheckpointTime = TimeSpan.FromSeconds(1);

    // The time of the last round before which the high watermarks were checkpointed. A start notices by them that saved records are lost.
    private long? coveredMs;

    /// <summary>Gets the directory of the file.</summary>
    public string Directory => directory;

    /// <summary>Gets the path of the file.</summary>
    public string FilePath => Path.Join(directory, FileName);

    /// <summary>Notes a round. If that fails, the next start only compares in vain.</summary>
    public async Task NoteAsync(RoundHeader round, BackupState state)
    {
        // The clock may have been set back.
        long timeMs = state.LastRounds.Values.Where(each => each.NodeId == round.NodeId).Append(round).Max(static each => each.TimeMs);
        Task<bool> saving = store.TrySaveHighWatermarksAsync();
        coveredMs =
            await saving.EndsWithinAsync(CheckpointTime, services.Scheduler) && await saving ? timeMs : coveredMs ?? round.TimeMs - 1;
        await WriteAsync(new Content(timeMs, SettingsOf(state.Metadata!), coveredMs.Value));
    }

    /// <summary>Replaces the file, unless the disk fails.</summary>
    public Task WriteAsync(Content content)
    {
        string text = TextChecksum.Seal(FileName, $"{content.TimeMs} {content.Settings} {content.CoveredMs}");
        return services.TryOnDiskAsync(directory, FileName, () => AtomicFile.Write(files, directory, FileName, text));
    }

    /// <summary>Reads the file. The content is null if the file is missing or damaged.</summary>
    public async Task<(Content? Noted, bool IsDamaged)> ReadAsync()
    {
        string? text = null;
        bool isRead = await services.TryOnDiskAsync(directory, FileName, () =>
            text = AtomicFile.Read(files, directory, FileName, FileBytesMax)
        );
        return
            TextChecksum.Unseal(FileName, text)?.Split(' ') is [var time, var settings, var covered]
            && long.TryParse(time, CultureInfo.InvariantCulture, out long timeMs)
            && long.TryParse(covered, CultureInfo.InvariantCulture, out long lastMs)
            ? (new Content(timeMs, settings, lastMs), false)
            : (null, !isRead || text is not null);
    }

    /// <summary>Returns a hash of topics, settings, ACLs and producer ids. The defaults depend on the broker that has saved them.</summary>
    public static string SettingsOf(SavedMetadata saved, bool withDefaults = true)
    {
        byte[] records = withDefaults ? saved.Records : PortableMetadata.WithoutDefaults(saved.Records);
        SavedMetadata bare = new SavedMetadata { ClusterId = "", Offset = 0 } with { Topics = [.. saved.LiveTopics], Records = records };
        return Convert.ToHexString(SHA256.HashData(BackupCodec.Encode(bare)));
    }

    /// <summary>Represents the content of the file.</summary>
    /// <param name="TimeMs">The time of the last round.</param>
    /// <param name="Settings">The hash of the settings at that time, or at the last start that was refused.</param>
    /// <param name="CoveredMs">The time of the last round before which the high watermarks were checkpointed.</param>
    public sealed record Content(long TimeMs, string Settings, long CoveredMs);
}
