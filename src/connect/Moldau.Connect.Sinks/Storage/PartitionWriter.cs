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
    StorageSettings settings,
    OpenFileSet files,
    FileSurvey survey,
    StoredFiles stored,
    FileUploads uploads,
    ISinkTaskContext context
)
{
    private readonly Dictionary<TopicPartition, FileCut> unfinished = [];

    // The partitions of which only the store knows how far their files reach, with its answer for the folder of each topic.
    private readonly Dictionary<TopicPartition, Dictionary<string, FileReach>> unknown = [];

    public void Open(TopicPartition partition)
    {
        SinkCommit? commit = context.AssignmentOf(partition).Commit;
        if (FileCut.Parse(commit?.Note) is not { } cut)
            unknown[partition] = [];
        else if (commit!.Offset < cut.End)
            unfinished[partition] = cut;
    }

    public void Close(TopicPartition partition)
    {
        unfinished.Remove(partition);
        unknown.Remove(partition);
        files.Discard(partition);
    }

    /// <summary>Returns the cut that the next files of a partition have to repeat, or null.</summary>
    public FileCut? UnfinishedCut(TopicPartition partition) => unfinished.GetValueOrDefault(partition);

    /// <summary>Finds out what the store has of a record's partition, if no commit tells that. Call it before the record begins a file.</summary>
    /// <exception cref="PostponedException">The store has not answered yet.</exception>
    public async ValueTask SurveyAsync(SinkRecord record, FilePlace place, CancellationToken cancellation)
    {
        if (!unknown.TryGetValue(record.Origin, out Dictionary<string, FileReach>? reaches))
            return;
        if (!reaches.TryGetValue(record.Topic, out FileReach? reach) || reach.LeavesOpen(record))
            reaches[record.Topic] = await survey.ReachOfAsync(record, place, cancellation);
    }

    /// <summary>
    /// Ends the open files of a partition, if it has any. They are durable after <see cref="FileUploads.FinishAsync()"/>.
    /// </summary>
    public async Task WriteAsync(TopicPartition partition, CancellationToken cancellation)
    {
        unfinished.Remove(partition, out FileCut? earlier);
        if (files.Partitions.GetValueOrDefault(partition) is not { } open)
            return;
        FileCut cut = new(open.End, open.FirstTimeMs, FingerprintOf(open));
        await uploads.FinishAsync(partition);
        if (earlier is not null && earlier != cut)
            throw await GiveUpCutAsync(partition, open, cancellation);
        FileReach? last = ReachOf(partition, open);
        if (last?.Offset >= open.FirstOffset)
            await CompareAsync(partition, open, last, cancellation);
        else
            await UploadAsync(partition, open, cut, cancellation);
        context.RequestCommit();
    }

    private static ulong FingerprintOf(OpenPartition open) =>
        XxHash64.HashToUInt64(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{open.Count} {open.FirstName}")));

    private static Dictionary<TopicPartition, long> StartOf(TopicPartition partition, OpenPartition open) =>
        new() { [partition] = open.FirstOffset };

    // Without the cut, the next instance of the task asks the store.
    private async Task<RetriableException> GiveUpCutAsync(TopicPartition partition, OpenPartition open, CancellationToken cancellation)
    {
        context.SetNote(partition, null);
        await context.CommitAsync(StartOf(partition, open), cancellation);
        return new($"an upload of {partition} was interrupted, and compaction or a new configuration has changed its files since");
    }

    private FileReach? ReachOf(TopicPartition partition, OpenPartition open)
    {
        if (!unknown.TryGetValue(partition, out Dictionary<string, FileReach>? reaches))
            return null;
        // From the first offset on, each file that repeats records has the name of an earlier one, so that its upload fails.
        bool needsAnswer = open.FirstOffset > 0 || !settings.RepeatsNames;
        if (needsAnswer && reaches.Values.FirstOrDefault(static reach => reach.Denial is not null) is { } denied)
        {
            throw new RetriableException(
                $"the offset of {partition} was not set by this sink's last write, so it has to find out which records its files have: "
                    + $"{denied.Denial}. Allow it to list and read topics.dir"
            );
        }
        return reaches.Values.MaxBy(static reach => reach.Offset);
    }

    private async Task UploadAsync(TopicPartition partition, OpenPartition open, FileCut cut, CancellationToken cancellation)
    {
        unknown.Remove(partition);
        context.SetNote(partition, cut.ToString());
        await context.CommitAsync(StartOf(partition, open), cancellation);
        foreach (DueFile file in files.Take(partition))
            await uploads.AddAsync(partition, file, lastOffset: cut.End - 1, cancellation);
    }

    private async Task CompareAsync(TopicPartition partition, OpenPartition open, FileReach last, CancellationToken cancellation)
    {
        foreach (DueFile file in files.Take(partition))
        {
            XxHash128 hash = new();
            foreach (ReadOnlyMemory<byte> piece in file.Pieces)
                hash.Append(piece.Span);
            if (await stored.HasAsync(file.Key, hash.GetCurrentHashAsUInt128(), cancellation))
                continue;
            string doubt = last.IsCounted
                ? $". Offset {last.Offset} follows from the number of records in that file. If nobody has reset the offsets, a new filter "
                    + "or compaction has removed some of them: let the sink write one file without that filter, allow its consumer "
                    + "DescribeConfigs on the topic, or move the file away until the sink has written one"
                : "";
            throw new RetriableException(
                $"the files of {partition} in {store.Address} already reach offset {last.Offset}, in {last.LastKey}, but the records from "
                    + $"offset {open.FirstOffset} on would make other files, such as {file.Key}. If the topic was created again, or "
                    + "another connector or cluster writes there, give this connector another topics.dir. If its offsets were reset, "
                    + "move away all files with the records that are to be written again, or set the offset back to where it was"
                    + doubt
            );
        }
    }
}
