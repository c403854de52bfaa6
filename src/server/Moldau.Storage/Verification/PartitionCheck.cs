using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Journaling;
using Moldau.Storage.Manifests;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Verification;

/// <summary>Checks the folder of a log.</summary>
internal sealed class PartitionCheck(IFileSystem files, string folder, FindingList findings)
{
    private readonly IReadOnlyList<string> names = files.ListFiles(folder);

    /// <summary>Gets the topic id in the folder.</summary>
    public Uuid? TopicId { get; private set; }

    /// <summary>Gets the number of segments.</summary>
    public int Segments { get; private set; }

    /// <summary>Gets the size of the segments.</summary>
    public long Bytes { get; private set; }

    public long EndOffset { get; private set; }

    /// <summary>Gets the checksums of the segments whose batches are all intact, by base offset.</summary>
    public Dictionary<long, SegmentChecksum> Checksums { get; } = [];

    /// <summary>Runs the check. <paramref name="isClosed"/>: the last stop was clean.</summary>
    public void Run(bool isClosed, bool deep, Action<string, long> progress)
    {
        CheckTopicId();
        long[] segments = [.. SegmentNames.OffsetsIn(names, SegmentNames.Log)];
        (int Epoch, long Offset) latest = (-1, -1);
        EpochStart[]? stored = LeaderEpochCheckpointFile.Read(files, folder, out string? problem);
        EpochStart[]? epochs = isClosed && stored is not null ? new EpochTable(stored).Entries : null;
        for (int i = 0; i < segments.Length; i++)
        {
            string path = SegmentNames.PathIn(folder, segments[i], SegmentNames.Log);
            long next = i + 1 < segments.Length ? segments[i + 1] : long.MaxValue;
            var segment = new SegmentCheck(files, folder, segments[i], findings) { NextBaseOffset = next, Epochs = epochs };
            segment.Run(isOpen: !isClosed && i == segments.Length - 1, deep, position => progress(path, Bytes + position));
            if (segment.LatestEpoch.Epoch > latest.Epoch)
                latest = segment.LatestEpoch;
            if (segment.Checksum is { } checksum)
                Checksums.Add(segments[i], checksum);
            EndOffset = segment.EndOffset;
            Bytes += segment.Bytes;
            Segments++;
        }

        CheckEpochs(stored, problem, isClosed, latest);
        foreach (string name in names)
            CheckFile(name, segments);
    }

    private const string UnknownTopic =
        "a log without records gets the id from the cluster's metadata, any other is not served before the file has the id";

    private void CheckTopicId()
    {
        Uuid? stored = PartitionMetadataFile.Read(files, folder, out string? problem);
        TopicId = stored is null ? null : ManifestFile.TopicIdIn(names) ?? stored;
        if (TopicId is null)
            findings.Damage(
                Path.Join(folder, PartitionMetadataFile.Name),
                problem ?? "the topic's id is missing",
                Response.Kept(UnknownTopic)
            );
    }

    private void CheckEpochs(IReadOnlyList<EpochStart>? epochs, string? problem, bool isClosed, (int Epoch, long Offset) latest)
    {
        string path = Path.Join(folder, LeaderEpochCheckpointFile.Name);
        Response WhenKept = Response.Ignored("epochs are restored from the batches that the start reads, and from the next leader on");
        if (!names.Contains(LeaderEpochCheckpointFile.Name) && latest.Epoch >= 0)
            (epochs, problem) = (null, FileHealing.Missing);
        if (epochs is null)
        {
            findings.Damage(path, problem!, WhenKept);
            return;
        }

        for (int i = 1; i < epochs.Count; i++)
        {
            if (epochs[i].Epoch.Value > epochs[i - 1].Epoch.Value && epochs[i].StartOffset >= epochs[i - 1].StartOffset)
                continue;
            findings.Damage(
                path,
                $"epoch {epochs[i].Epoch.Value} at offset {epochs[i].StartOffset} follows epoch {epochs[i - 1].Epoch.Value} at {epochs[i - 1].StartOffset}",
                WhenKept
            );
            return;
        }

        if (epochs.Count > 0 && epochs[^1].StartOffset > EndOffset)
            findings.Damage(
                path,
                $"epoch {epochs[^1].Epoch.Value} begins at offset {epochs[^1].StartOffset}, after the log's end {EndOffset}",
                Response.Ignored("the epoch is dropped")
            );
        if (isClosed && latest.Epoch > (epochs.Count > 0 ? epochs[^1].Epoch.Value : -1))
            findings.Damage(path, $"epoch {latest.Epoch} of the batch at offset {latest.Offset} is not in it", WhenKept);
    }

    private void CheckFile(string name, long[] segments)
    {
        // The manifest, marks and the promises of a voter, which the start checks.
        if (JournalMark.HasName(name) || name.StartsWith("moldau.", StringComparison.Ordinal))
            return;
        string path = Path.Join(folder, name);
        if (DataFileNames.LeftoverSuffix(name) is not { } leftover)
            CheckContent(path, name, segments);
        else if (leftover == SegmentNames.Deleted)
            findings.Note(path, "was deleted and is removed later", Response.Removed("after file.delete.delay.ms"));
        else if (leftover == SegmentNames.Cleaned)
            findings.Damage(path, "belongs to a compaction that did not finish", Response.Kept());
        else if (leftover == SegmentNames.Swap)
            findings.Damage(path, "belongs to a compaction that finished but was not applied", Response.Kept());
        else
            findings.Note(path, "was being written", Response.Kept());
    }

    private void CheckContent(string path, string name, long[] segments)
    {
        switch (DataFileNames.KindOf(name))
        {
            case DataFileKind.ProducerSnapshot:
                findings.Read(path, () => SmallFiles.Producers(files, path), Response.Kept("a newer one is used"));
                break;
            case DataFileKind.QuorumState:
                findings.Read(path, () => SmallFiles.QuorumState(files, path), Response.Kept("the node does not start"));
                break;
            case DataFileKind.MetadataSnapshot:
                CheckMetadataSnapshot(path);
                break;
            case DataFileKind.OffsetIndex
            or DataFileKind.TimeIndex
            or DataFileKind.TransactionIndex when Array.BinarySearch(segments, DataFileNames.BaseOffset(name)!.Value) < 0:
                findings.Damage(path, "an index without its log", Response.Kept());
                break;
            case DataFileKind.Unknown:
                findings.Note(path, "not a file of a log", Response.Kept());
                break;
        }
    }

    private void CheckMetadataSnapshot(string path)
    {
        Response WhenKept = Response.Kept("a start that needs it fails; without it, an older one and the log after it are used");
        using var reader = new SegmentReader(files, path, verify: true);
        bool isComplete = false;
        while (reader.MoveNext())
        {
            if (reader.Damage is { } damage)
                findings.Damage(damage, WhenKept);
            else
                isComplete = reader.Current!.Header.IsControl && reader.ReadRecords() is [.., { Key: [_, _, 0, 4, ..] }];
        }

        if (reader.Damage is { } tail)
            findings.Damage(tail, WhenKept);
        else if (!isComplete)
            findings.Damage(new FileDamage(path, reader.Length, "the snapshot is incomplete"), WhenKept);
    }
}
