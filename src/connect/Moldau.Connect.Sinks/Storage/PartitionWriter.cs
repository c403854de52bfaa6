using System.Globalization;
using System.IO.Hashing;
using System.Text;
using Moldau.ObjectStores;
using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Storage;

/// <summary>Writes the files of a partition when they are due, so that no record gets into two files.</summary>
/// <remarks>
/// Before any upload, a commit records where the files end. A task that finds such a cut unfinished repeats it. A commit without a cut is a
/// first start or a reset, and only the store then knows which offsets it has. Up to there nothing is written: a file must exist as it
/// would be written, or the task waits.
/// </remarks>
internal sealed class PartitionWriter(
    IObjectStore store,
    OpenFileSet files,
    StoredFiles stored,
    FileUploads uploads,
    ISinkTaskContext context
)
{
    // The note of a partition that has begun without a commit, and has written no file yet.
    private const string FirstStart = "new";

    private readonly Dictionary<TopicPartition, FileCut> unfinished = [];

    // The partitions of which only the store knows how far their files reach, and whether they have had files before.
    private readonly Dictionary<TopicPartition, bool> unknown = [];

    public void Open(TopicPartition partition)
    {
        SinkCommit? commit = context.AssignmentOf(partition).Commit;
        if (commit is null)
            context.SetNote(partition, FirstStart);
        if (FileCut.Parse(commit?.Note) is not { } cut)
            unknown[partition] = commit is { Note: null };
        else if (commit!.Offset < cut.End)
            unfinished[partition] = cut;
        stored.Forget();
    }

    public void Close(TopicPartition partition)
    {
        unfinished.Remove(partition);
        unknown.Remove(partition);
        files.Discard(partition);
    }

    /// <summary>Returns the cut that the next files of a partition have to repeat, or null.</summary>
    public FileCut? UnfinishedCut(TopicPartition partition) => unfinished.GetValueOrDefault(partition);

    /// <summary>
    /// Ends the open files of a partition, if it has any. They are durable after <see cref="FileUploads.FinishAsync()"/>.
    /// </summary>
    public async Task WriteAsync(TopicPartition partition, CancellationToken cancellation)
    {
        unfinished.Remove(partition, out FileCut? earlier);
        if (files.Partitions.GetValueOrDefault(partition) is not { } open)
            return;
        FileCut cut = new(open.End, open.FirstTimeMs, FingerprintOf(open));
        if (earlier is not null && earlier != cut)
            unknown[partition] = true;
        await uploads.FinishAsync(partition);
        LastFile? last = unknown.TryGetValue(partition, out bool hadFiles)
            ? await stored.FindLastAsync(partition, open.Topics, isRequired: hadFiles, cancellation)
            : null;
        if (last?.Offset >= open.FirstOffset)
            await CompareAsync(partition, open, last, cancellation);
        else
            await UploadAsync(partition, open, cut, cancellation);
        context.RequestCommit();
    }

    private static ulong FingerprintOf(OpenPartition open) =>
        XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{open.Count} {open.FirstName}")));

    private async Task UploadAsync(TopicPartition partition, OpenPartition open, FileCut cut, CancellationToken cancellation)
    {
        unknown.Remove(partition);
        context.SetNote(partition, cut.ToString());
        await context.CommitAsync(new Dictionary<TopicPartition, long> { [partition] = open.FirstOffset }, cancellation);
        foreach (DueFile file in files.Take(partition))
            await uploads.AddAsync(partition, file, lastOffset: cut.End - 1, cancellation);
    }

    private async Task CompareAsync(TopicPartition partition, OpenPartition open, LastFile last, CancellationToken cancellation)
    {
        foreach (DueFile file in files.Take(partition))
        {
            XxHash128 hash = new();
            foreach (ReadOnlyMemory<byte> piece in file.Pieces)
                hash.Append(piece.Span);
            if (await stored.HasAsync(file.Key, hash.GetCurrentHashAsUInt128(), cancellation))
                continue;
            throw new RetriableException(
                $"the files of {partition} in {store.Address} already reach offset {last.Offset}, in {last.Key}, but the records from "
                    + $"offset {open.FirstOffset} on would make other files, such as {file.Key}. If the topic was created again, or "
                    + "another connector or cluster writes there, give this connector another topics.dir. If its offsets were reset, "
                    + "move away all files with the records that are to be written again, or set the offset back to where it was"
            );
        }
    }
}
