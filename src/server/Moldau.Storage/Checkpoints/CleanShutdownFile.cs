using System.Text.Json;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents the marker of a clean stop, <c>.kafka_cleanshutdown</c>: all logs were flushed and their indexes written. It contains the
/// broker epoch of the run that ended, by which a controller knows that no data was lost in between (KIP-966).
/// </summary>
internal static class CleanShutdownFile
{
    public const string Name = ".kafka_cleanshutdown";

    /// <summary>Writes the marker. Blocking: flushes.</summary>
    public static void Write(IFileSystem files, string directory, long brokerEpoch) =>
        AtomicFile.Write(files, directory, Name, $"{{\"version\":0,\"brokerEpoch\":{brokerEpoch}}}");

    /// <summary>Returns whether the marker exists.</summary>
    public static bool Exists(IFileSystem files, string directory) => files.FileExists(Path.Join(directory, Name));

    /// <summary>Reads the broker epoch in the marker: -1 in the empty one of old versions of Kafka. Returns false if it is damaged.</summary>
    public static bool TryRead(IFileSystem files, string directory, out long brokerEpoch)
    {
        brokerEpoch = -1;
        try
        {
            string? text = AtomicFile.Read(files, directory, Name, Limits.SmallFileBytesMax);
            if (string.IsNullOrWhiteSpace(text))
                return true;
            using JsonDocument json = JsonDocument.Parse(text);
            brokerEpoch = json.RootElement.GetProperty("brokerEpoch").GetInt64();
            return true;
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException or CheckpointException)
        {
            return false;
        }
    }

    /// <summary>Removes the marker durably, so that a crash from here on is recognised.</summary>
    public static void Remove(IFileSystem files, string directory)
    {
        files.DeleteFile(Path.Join(directory, Name));
        files.FlushDirectory(directory);
    }
}
