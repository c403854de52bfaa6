using System.Text.Json.Nodes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Storage;
using Moldau.Storage.Epochs;
using Moldau.Storage.Indexes;
using Moldau.Storage.Inspection;

namespace Moldau.Commands.Logs;

/// <summary>Reads a file of a log directory according to its kind, and writes its contents.</summary>
internal sealed class FileDump(IFileSystem files, DumpOptions options, IDumpOutput output)
{
    private readonly SegmentDump segments = new(files, options, output);

    /// <summary>
    /// Dumps a file. Reports unreadable parts as damage, and the number of bytes read so far to <paramref name="progress"/>.
    /// </summary>
    public void Write(in DataFile file, Action<long> progress)
    {
        output.Begin(file);
        try
        {
            WriteContent(file, progress);
        }
        catch (IOException) when (!File.Exists(file.Path))
        {
            output.Note("The file has been removed since the command began.");
        }
        catch (IOException unreadable)
        {
            output.Damage(new FileDamage(file.Path, null, unreadable.Message.Replace(file.Path + ": ", "", StringComparison.Ordinal)));
        }
    }

    private void WriteContent(in DataFile file, Action<long> progress)
    {
        switch (file.Kind)
        {
            case DataFileKind.Segment:
            case DataFileKind.MetadataSnapshot:
                segments.Write(file, progress);
                break;
            case DataFileKind.OffsetIndex:
                WriteIndex(file.Path, IndexReading.Offsets(files, file.Path), DumpRowConverter.Of);
                break;
            case DataFileKind.TimeIndex:
                WriteIndex(file.Path, IndexReading.Times(files, file.Path), DumpRowConverter.Of);
                break;
            case DataFileKind.TransactionIndex:
                WriteIndex<AbortedTransaction>(file.Path, IndexReading.Transactions(files, file.Path), static (entry, _) =>
                    DumpRowConverter.Of(entry)
                );
                break;
            case DataFileKind.ProducerSnapshot:
                foreach (ProducerSnapshot.ProducerEntry producer in SmallFiles.Producers(files, file.Path).ProducerEntries)
                    output.Row(DumpRowConverter.Of(producer));
                break;
            case DataFileKind.OffsetCheckpoint:
                foreach ((TopicPartition partition, long offset) in SmallFiles.Offsets(files, file.Path))
                    output.Row(DumpRowConverter.Of(partition, offset));
                break;
            case DataFileKind.LeaderEpochs:
                foreach (EpochStart epoch in SmallFiles.Epochs(files, file.Path))
                    output.Row(DumpRowConverter.Of(epoch));
                break;
            case DataFileKind.PartitionMetadata:
                output.Row(DumpRowConverter.Property("topicId", SmallFiles.TopicId(files, file.Path)?.ToString()));
                break;
            case DataFileKind.MetaProperties:
                WriteMetaProperties(file.Path);
                break;
            case DataFileKind.QuorumState:
                foreach ((string name, JsonNode? value) in SmallFiles.QuorumState(files, file.Path))
                    output.Row(DumpRowConverter.Property(name, value?.DeepClone()));
                break;
            case DataFileKind.CleanShutdown:
                output.Row(DumpRowConverter.Property("brokerEpoch", SmallFiles.CleanShutdown(files, file.Path)));
                break;
        }
    }

    private void WriteIndex<T>(string path, IndexContent<T> content, Func<T, long, DumpRow> row)
    {
        long baseOffset = DataFileNames.BaseOffset(Path.GetFileName(path)) ?? 0;
        foreach (T entry in content.Entries)
            output.Row(row(entry, baseOffset));
        if (content.PreallocatedBytes > 0)
            output.Note($"{content.PreallocatedBytes} bytes after the last entry are preallocated.");
        if (content.Damage is { } damage)
            output.Damage(damage);
    }

    private void WriteMetaProperties(string path)
    {
        MetaProperties properties = MetaProperties.Read(files, Path.GetDirectoryName(path) ?? "")!;
        output.Row(DumpRowConverter.Property("clusterId", properties.ClusterId));
        output.Row(DumpRowConverter.Property("nodeId", properties.NodeId.Value));
        output.Row(DumpRowConverter.Property("directoryId", properties.DirectoryId?.ToString()));
    }
}
