using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Directories;
using Moldau.Storage.Epochs;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Manifests;

/// <summary>
/// Writes the <see cref="Manifest"/> of a log by one rule: a segment is added after it is durable, and taken out before it is changed or
/// removed. The file is therefore true after a crash at any point. If it cannot be written before a change, it is emptied.
/// </summary>
/// <remarks>Blocking. The state is guarded by <see cref="FlushState.Gate"/>, so that callers must not hold the lock of the log alone.</remarks>
internal sealed class ManifestKeeper(LogState log)
{
    // The lines that the file has; null if they are not known.
    private string? saved = "";

    // What the file is complete for, so that most flushes compare a few words.
    private (LogSegment[], EpochStart[], long LogStart, int StartEpoch, long CleanedTo, string Aborted)? covered;

    // The closed segments from first to before end are recorded, apart from those that are being changed.
    private long first,
        end;
    private OffsetRange? changing;

    /// <summary>Gets whether the log has a manifest. The quorum keeps its own record of the metadata log.</summary>
    public bool IsKept => log.TopicId != Uuid.Zero && log.Partition != WellKnown.ClusterMetadata && !log.Closed;

    /// <summary>Reads the file of a log that is being opened, whose topic id is that in its name.</summary>
    public Manifest Load()
    {
        saved = IsKept ? ManifestFile.Read(log.Files, log.Folder, log.Partition, log.TopicId) : "";
        if (saved is null)
            Heal("written again from the segments as they are", Clear);
        return Manifest.Parse(saved ?? "");
    }

    /// <summary>Continues from what the opening has accepted, so that no save forgets a segment that recovery has yet to flush.</summary>
    public void Continue(Manifest recorded) => (first, end, covered) = (recorded.First, recorded.End, null);

    /// <summary>Records what has changed, unless resources are missing: the next flush then tries again.</summary>
    public void Update()
    {
        lock (log.Flush.Gate)
        {
            if (covered != State)
                TrySave();
        }
    }

    /// <summary>Records what has changed. Returns whether the file has it.</summary>
    public bool TrySave()
    {
        lock (log.Flush.Gate)
        {
            if (!IsKept)
                return true;
            var state = State;
            Manifest manifest = Describe(out bool isComplete);
            try
            {
                Write(manifest.Format());
                covered = isComplete ? state : null;
                return true;
            }
            catch (DiskException shortage) when (log.Directory.StaysOnlineAfter(shortage))
            {
                covered = null;
                return false;
            }
            catch (IOException) when (log.Closed)
            {
                // The log was deleted or moved meanwhile.
                return false;
            }
        }
    }

    /// <summary>Records that the log begins with a segment, before the earlier ones are removed. A start completes that.</summary>
    public void BeginAt(long baseOffset)
    {
        lock (log.Flush.Gate)
        {
            // A start would delete the active segment too.
            Invariant.That(baseOffset <= log.Active.BaseOffset);
            first = Math.Max(first, baseOffset);
            SaveOrClear();
        }
    }

    /// <summary>
    /// Takes the segments from the one with an offset on out, before a truncation. The caller holds <see cref="FlushState.Gate"/> until that
    /// is done, and has lowered the flushed offset.
    /// </summary>
    public void EndAt(long offset)
    {
        end = Math.Min(end, log.SegmentAt(offset).BaseOffset);
        // A log that starts over, wherever that is, is truncated at 0.
        if (offset == 0 || offset < Math.Max(first, log.Segments[0].BaseOffset))
            Clear();
        else
            SaveOrClear();
    }

    /// <summary>Runs a change of the segments between two base offsets, which are not recorded meanwhile. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public void Change(long from, long to, Action change)
    {
        try
        {
            lock (log.Flush.Gate)
            {
                changing = new OffsetRange(from, to);
                SaveOrClear();
            }

            change();
        }
        finally
        {
            lock (log.Flush.Gate)
                (changing, covered) = (null, null);
        }

        Update();
    }

    /// <summary>Forgets everything, durably.</summary>
    public void Clear()
    {
        lock (log.Flush.Gate)
        {
            (first, end, covered) = (0, 0, null);
            Write("");
        }
    }

    /// <summary>Rewrites the file if it is not as it was written. Called with <see cref="LogState.SwapGate"/> held.</summary>
    public void Scrub()
    {
        lock (log.Flush.Gate)
        {
            if (!IsKept || !TrySave())
                return;
            if (ManifestFile.Read(log.Files, log.Folder, log.Partition, log.TopicId) != saved || !log.Files.FileExists(PathOfFile))
                Heal("rewritten", Rewrite);
        }
    }

    /// <summary>Writes the file whatever it has, or under a new name.</summary>
    public void Rewrite()
    {
        lock (log.Flush.Gate)
        {
            (saved, covered) = (null, null);
            ManifestFile.Create(log.Files, log.Folder, log.TopicId);
            Write(Describe(out _).Format());
        }
    }

    /// <summary>Records what has changed, or else forgets everything.</summary>
    public void SaveOrClear()
    {
        lock (log.Flush.Gate)
        {
            if (!TrySave())
                Write("");
        }
    }

    private (LogSegment[], EpochStart[], long, int, long, string) State =>
        (log.Segments, log.Epochs.Entries, log.LogStartOffset, log.StartEpoch, log.CleanedTo, log.TransactionChecksums.Words);

    private string PathOfFile => ManifestFile.PathOf(log.Folder, log.TopicId);

    private void Heal(string remedy, Action replace) =>
        FileHealing.Run(log, PathOfFile, "the file is missing, outdated or has a wrong checksum", remedy, replace);

    private Manifest Describe(out bool isComplete)
    {
        lock (log.Gate)
        {
            LogSegment[] segments = log.Segments;
            int flushed = LogState.Floor(segments, log.Flush.InPlace.Offset);
            // A segment may be flushed to its end before the roll trims it, and creates the next one.
            if (flushed > 0 && segments[flushed - 1].IndexesUnflushed)
                flushed--;
            first = Math.Max(first, segments[0].BaseOffset);
            end = Math.Min(Math.Max(Math.Max(end, first), segments[flushed].BaseOffset), segments[^1].BaseOffset);
            // The end must not be a segment that is being merged into an earlier one.
            end = end > changing?.From ? Math.Max(end, changing!.To) : end;
            isComplete = end == segments[^1].BaseOffset;
            return new Manifest
            {
                LogStart = log.LogStartOffset,
                StartEpoch = log.StartEpoch,
                First = first,
                End = end,
                CleanedTo = log.CleanedTo,
                Epochs = Array.FindAll(log.Epochs.Entries, entry => entry.StartOffset < end),
                Segments =
                [
                    .. from each in segments.Zip(segments.Skip(1), static (segment, next) => (Segment: segment, Next: next.BaseOffset))
                    let segment = each.Segment
                    where segment.BaseOffset >= first && each.Next <= end && IsSettled(segment, each.Next)
                    select new RecordedSegment(segment.BaseOffset, each.Next, segment.RecordedSize ?? segment.Size, segment.Checksum),
                ],
                Aborted = log.TransactionChecksums.Words,
            };
        }
    }

    // Recovery may split a segment whose offsets no index can hold. One that lacks records may be replaced by an intact copy of unknown
    // size, unless it is compacted: only the size then tells that copy from an older one.
    private bool IsSettled(LogSegment segment, long next) =>
        (changing is null || segment.BaseOffset < changing.From || segment.BaseOffset >= changing.To)
        && segment.Reaches(next - 1)
        && (segment.RecordedSize is not null || !segment.HasHole || (segment.Size > 0 && segment.BaseOffset < log.CleanedTo));

    private void Write(string lines)
    {
        if (lines == saved || !IsKept)
            return;
        saved = null;
        if (lines is "")
            ManifestFile.Clear(log.Files, log.Folder, log.TopicId);
        else
            ManifestFile.Write(log.Files, log.Folder, log.Partition, log.TopicId, lines);
        saved = lines;
    }
}
