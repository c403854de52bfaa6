using Microsoft.Extensions.Logging;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;
using Moldau.Storage.Directories;
using Moldau.Storage.Inspection;
using Moldau.Storage.Integrity;
using Moldau.Storage.Logs;
using Moldau.Storage.Manifests;
using Moldau.Storage.Recovery;
using Moldau.Storage.Segments;

namespace Moldau.Storage.Verification;

/// <summary>
/// Determines what a start would do by running one on a file system that writes nothing, and comparing the files afterwards.
/// </summary>
internal sealed class StartForecast(DryRunFileSystem files)
{
    private const string UnlessTiered = "unless its topic has tiered storage and the node has no object store",
        AbandonedCopy = "becomes the log if the cluster's metadata has this directory for it, and is otherwise renamed to -stray";

    private readonly Dictionary<string, Exception> offline = new(StringComparer.Ordinal);
    private readonly HashSet<string> waiting = new(StringComparer.Ordinal);
    private LogStore? store;

    /// <summary>Gets the warnings of the start.</summary>
    public List<string> Messages { get; } = [];

    /// <summary>Gets the damaged files that the start has reported.</summary>
    public List<DamagedFile> DamagedFiles { get; } = [];

    /// <summary>Opens the logs as a start does.</summary>
    public static async Task<StartForecast> RunAsync(IFileSystem disk, IReadOnlyList<string> directories, IScheduler scheduler)
    {
        var dry = new DryRunFileSystem(disk);
        var forecast = new StartForecast(dry);
        // No flush is needed, since nothing is written.
        var options = new LogStoreOptions
        {
            Directories = directories,
            FlushPolicy = FlushPolicy.PageCache,
            WaitsForMetadata = true,
            // JournalCheck has reported a journal that cannot be replayed.
            IsJournalGivenUp = static _ => true,
        };
        try
        {
            forecast.store = await LogStore.OpenAsync(options, dry, scheduler, new MessageCollector(forecast.Messages));
            forecast.OpenWaitingLogs(forecast.store);
            forecast.store.Listener = new DamageCollector(forecast.DamagedFiles);
            foreach (LogDirectory directory in forecast.store.Directories)
            {
                if (directory.Failure is { } failure)
                    forecast.offline.Add(directory.Path, failure);
            }
        }
        catch (DuplicateLogException refused)
        {
            forecast.Messages.Add(refused.Message);
        }
        catch (IOException nothingOpens)
        {
            foreach (string directory in directories)
                forecast.offline.Add(directory, nothingOpens.InnerException ?? nothingOpens);
        }

        return forecast;
    }

    /// <summary>Returns the end offset of a log after the start, or null if it was not opened.</summary>
    public long? EndOffset(TopicPartition partition) => store?.Find(partition)?.LogEndOffset.Value;

    /// <summary>Gets the logs that had committed records, and whose folders are in none of the directories.</summary>
    public IEnumerable<FoundLog> Vanished => store?.Vanished.Logs ?? [];

    /// <summary>Returns what the start and the scrubber would find in a log whose intact segments have some checksums.</summary>
    public IEnumerable<(string Path, DamagedRange Range)> DamageOf(TopicPartition partition, Dictionary<long, SegmentChecksum> checksums)
    {
        if (store?.Find(partition)?.State is not { Directory.IsOffline: false } log)
            return [];
        foreach (LogSegment segment in log.Segments[..^1])
        {
            if (
                checksums.TryGetValue(segment.BaseOffset, out SegmentChecksum found)
                && (segment.Checksum is { } recorded ? recorded != found : found.EndOffset < log.NextOffsetOf(segment))
            )
                SegmentInspection.Run(log, segment);
        }

        return log.Damage.Ranges.Select(range => (Path.Join(log.Folder, range.FileName), range));
    }

    /// <summary>Completes a finding with what the start did to its file.</summary>
    public Finding Of(Finding found)
    {
        string path = found.Damage.Path;
        foreach ((string directory, Exception failure) in offline)
        {
            if (failure.Message.Contains(path, StringComparison.Ordinal))
                return found with { Outcome = StartOutcome.Offline, Recovery = $"the log directory {directory} goes offline" };
        }

        if (Respond(found.Damage) is { } response)
            found = found with { Outcome = response.Outcome, Recovery = response.Text, LengthAfter = response.LengthAfter };
        return waiting.Contains(Path.GetDirectoryName(path) ?? "") ? found with { Recovery = $"{found.Recovery} ({UnlessTiered})" } : found;
    }

    // Neither the cluster's metadata nor the node's store is known here. Such logs are opened, so that the report has the records that they
    // may lose.
    private void OpenWaitingLogs(LogStore opened)
    {
        IReadOnlySet<string>? tiered = opened.Find(WellKnown.ClusterMetadata) is { } metadata
            ? MetadataTopics.ReadTiered(files, metadata.State.Folder)
            : null;
        TopicPartition[] partitions =
        [
            .. opened.UntouchedPartitions.OrderBy(static each => each.Topic, StringComparer.Ordinal).ThenBy(static each => each.Partition),
        ];
        foreach (TopicPartition partition in partitions)
        {
            bool isTiered = tiered?.Contains(partition.Topic) == true;
            if (!isTiered)
                Messages.Add($"{partition} stays closed until the node has the cluster's metadata, and is then opened {UnlessTiered}");
            try
            {
                if (opened.OpenUntouched(partition, LogConfig.Default with { IsTiered = isTiered }) is { } log)
                    waiting.Add(log.State.Folder);
            }
            catch (IOException broken)
            {
                Messages.Add($"{partition} cannot be opened: {broken.Message}");
            }
        }
    }

    // Returns null if the start has left the damage as it is.
    private Response? Respond(FileDamage damage)
    {
        string path = damage.Path,
            name = Path.GetFileName(path);
        if (FolderNames.TryParseFuture(name, out _))
            return RespondToCopy(path);
        DataFileKind kind = DataFileNames.KindOf(name);
        bool isLog = kind == DataFileKind.Segment && DataFileNames.LeftoverSuffix(name) is null,
            isIndex = kind is DataFileKind.OffsetIndex or DataFileKind.TimeIndex or DataFileKind.TransactionIndex;
        if (!files.Disk.FileExists(path))
            return files.FileExists(path) && !isLog ? Response.Rebuilt() : null;
        (StartOutcome outcome, long length) = files.ChangeOf(path);
        return outcome switch
        {
            StartOutcome.Cut when damage.Position < length => null,
            StartOutcome.Cut => new Response(outcome, $"cut at byte {length}: the log loses the data after it", length),
            StartOutcome.Removed => isLog ? new Response(outcome, "the segment is removed: the log ends before it") : Response.Removed(),
            StartOutcome.Rebuilt => Response.Rebuilt(),
            StartOutcome.Renamed => new Response(outcome, "renamed to its final name"),
            _ => isIndex && IsRebuiltWhenRead(path) ? Response.Rebuilt("from the log when the segment is first read") : null,
        };
    }

    private Response? RespondToCopy(string folder)
    {
        if (store?.Moves.AbandonedCopies.Exists(copy => copy.Folder == folder) == true)
            return new Response(StartOutcome.Renamed, AbandonedCopy);
        if (files.NewPathOf(folder) is not { } renamed)
            return null;
        return renamed.EndsWith(FolderNames.DeleteSuffix, StringComparison.Ordinal)
            ? Response.Removed("after file.delete.delay.ms")
            : new Response(StartOutcome.Renamed, "becomes the log: the copy is complete");
    }

    // Indexes of closed segments are checked at their first use.
    private bool IsRebuiltWhenRead(string path)
    {
        string folder = Path.GetDirectoryName(path)!;
        if (
            store?.Logs.FirstOrDefault(log => log.State.Folder == folder)?.State is not { } log
            || DataFileNames.BaseOffset(Path.GetFileName(path)) is not { } offset
        )
            return false;
        LogSegment segment = log.SegmentAt(offset);
        if (segment.BaseOffset != offset)
            return false;
        try
        {
            IndexRebuild.Ensure(log, segment);
            _ = LogReader.Aborted(log, offset, offset + 1);
            return files.ChangeOf(path).Outcome != StartOutcome.Kept;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private sealed class DamageCollector(List<DamagedFile> files) : ILogListener
    {
        public void FileDamaged(DamagedFile file) => files.Add(file);
    }

    private sealed class MessageCollector(List<string> messages) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!IsEnabled(logLevel))
                return;
            lock (messages)
                messages.Add(exception is null ? formatter(state, exception) : $"{formatter(state, exception)} ({exception.Message})");
        }
    }
}
