using System.Text.Json;
using Moldau.Protocol;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Checkpoints;

/// <summary>
/// Represents the file <c>moldau.broker-epoch</c>: the last registration of the broker that was answered, and the runs that may have
/// registered since. It is written only if replicas count what is flushed, so that after a crash the directories still have every
/// acknowledged record. Kafka ignores the file.
/// </summary>
/// <remarks>
/// Version 1 has another name for the epoch than version 0. Programs that know no journal therefore cannot read it, and do not claim that
/// they have lost nothing. For the same reason a void file has version 2, and a third name.
/// </remarks>
/// <param name="BrokerEpoch">The broker epoch; -1 if no registration was answered since records may have been lost.</param>
/// <param name="Runs">The incarnation ids: first that of the registration, then those of later runs.</param>
/// <param name="Directories">The ids of the directories with partitions that were online.</param>
internal sealed record BrokerEpochFile(long BrokerEpoch, IReadOnlyList<Uuid> Runs, IReadOnlyList<Uuid> Directories)
{
    public const string Name = OwnFiles.BrokerEpoch;

    private static readonly string[] EpochNames = ["brokerEpoch", "epoch", "voidEpoch"];

    /// <summary>Gets whether records may have been lost since. The file then only shows how old the directory is.</summary>
    public bool IsVoid { get; init; }

    /// <summary>Gets some runs before <see cref="Runs"/>. The registration of one may reach the controller after that of a later run.</summary>
    public IReadOnlyList<Uuid> Earlier { get; init; } = [];

    /// <summary>Gets all runs that the file knows, oldest first.</summary>
    public IEnumerable<Uuid> AllRuns => Earlier.Concat(Runs);

    private int Version => IsVoid ? 2 : 1;

    private string Members =>
        $"\"version\":{Version},\"{EpochNames[Version]}\":{BrokerEpoch},\"runs\":[{Text(Runs)}],\"directories\":[{Text(Directories)}]"
        + (Earlier.Count > 0 ? $",\"earlier\":[{Text(Earlier)}]" : "");

    /// <summary>Replaces the file. Blocking: flushes.</summary>
    public void Write(IFileSystem files, string directory) =>
        AtomicFile.Write(files, directory, Name, $"{{{Members},\"crc\":\"{TextChecksum.Hex(Members)}\"}}");

    /// <summary>
    /// Reads the file. Returns null if it is absent or damaged: the broker then counts as one that may have lost records.
    /// </summary>
    public static BrokerEpochFile? Read(IFileSystem files, string directory)
    {
        try
        {
            if (AtomicFile.Read(files, directory, Name, Limits.SmallFileBytesMax) is not { Length: > 0 } text)
                return null;
            using JsonDocument json = JsonDocument.Parse(text);
            JsonElement root = json.RootElement;
            int version = Math.Clamp(root.GetProperty("version").GetInt32(), 0, EpochNames.Length - 1);
            long epoch = root.GetProperty(EpochNames[version]).GetInt64();
            var read = new BrokerEpochFile(epoch, Ids(root.GetProperty("runs")), Ids(root.GetProperty("directories")))
            {
                IsVoid = version == 2,
                Earlier = root.TryGetProperty("earlier", out JsonElement earlier) ? Ids(earlier) : [],
            };
            // Earlier releases write no checksum.
            return !root.TryGetProperty("crc", out JsonElement crc) || crc.ValueEquals(TextChecksum.Hex(read.Members)) ? read : null;
        }
        catch (Exception e)
            when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException or CheckpointException)
        {
            return null;
        }
    }

    /// <summary>Removes the file durably. Blocking: flushes.</summary>
    public static void Remove(IFileSystem files, string directory) => AtomicFile.Remove(files, directory, Name);

    private static string Text(IReadOnlyList<Uuid> ids) => string.Join(',', ids.Select(static id => $"\"{id}\""));

    private static Uuid[] Ids(JsonElement ids) =>
        [
            .. ids.EnumerateArray()
                .Select(static id => Uuid.TryParse(id.GetString() ?? "", out Uuid parsed) ? parsed : throw new FormatException()),
        ];
}
