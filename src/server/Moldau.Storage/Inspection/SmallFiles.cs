using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;
using Moldau.Storage.Epochs;
using Moldau.Storage.Producers;

namespace Moldau.Storage.Inspection;

/// <summary>Reads the small files of a log directory. Damaged files cause a <see cref="CheckpointException"/>.</summary>
public static class SmallFiles
{
    /// <summary>Returns the offsets in a checkpoint file by partition; empty if the file is absent or empty.</summary>
    public static IReadOnlyDictionary<TopicPartition, long> Offsets(IFileSystem files, string path) =>
        OffsetCheckpointFile.Read(files, Folder(path), Path.GetFileName(path));

    /// <summary>Returns the epochs in a <c>leader-epoch-checkpoint</c>.</summary>
    public static IReadOnlyList<EpochStart> Epochs(IFileSystem files, string path) => LeaderEpochCheckpointFile.Read(files, Folder(path));

    /// <summary>Returns the topic id in a <c>partition.metadata</c>, or null if it is absent or empty.</summary>
    public static Uuid? TopicId(IFileSystem files, string path) => PartitionMetadataFile.Read(files, Folder(path));

    /// <summary>Returns the broker epoch in a <c>.kafka_cleanshutdown</c>; -1 if it has none.</summary>
    public static long CleanShutdown(IFileSystem files, string path) =>
        CleanShutdownFile.TryRead(files, Folder(path), out long epoch) ? epoch : -1;

    /// <summary>Returns the producers in a <c>.snapshot</c>.</summary>
    public static ProducerSnapshot Producers(IFileSystem files, string path)
    {
        using IFile file = files.Open(path, FileOpen.Read);
        ProducerSnapshot? snapshot = ProducerSnapshotFile.Parse(
            AtomicFile.ReadAll(file, path, Limits.SnapshotBytesMax),
            out string? problem
        );
        return problem is null ? snapshot! : throw new CheckpointException(path, problem);
    }

    /// <summary>Returns the quorum state in a <c>quorum-state</c>, as Kafka's JSON.</summary>
    public static JsonObject QuorumState(IFileSystem files, string path)
    {
        string text = AtomicFile.Read(files, Folder(path), Path.GetFileName(path), Limits.SmallFileBytesMax)
            ?? throw new FileNotFoundException($"{path}: there is no such file", path);
        try
        {
            JsonObject json = JsonNode.Parse(text) as JsonObject ?? throw new CheckpointException(path, "no JSON object");
            if (json["data_version"]?.GetValue<short>() is not { } version)
                throw new CheckpointException(path, "no data_version");
            JsonObject data = JsonNode.Parse(text)!.AsObject();
            data.Remove("data_version");
            using JsonDocument document = JsonDocument.Parse(data.ToJsonString());
            new QuorumStateData().ReadJson(document.RootElement, version);
            return json;
        }
        catch (Exception broken) when (broken is JsonException or InvalidOperationException or FormatException or MessageVersionException)
        {
            throw new CheckpointException(path, $"not a quorum state: {broken.Message}");
        }
    }

    private static string Folder(string path) => Path.GetDirectoryName(path) ?? "";
}
