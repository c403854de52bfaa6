using System.Buffers.Binary;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Raft;
using Moldau.Runtime.Files;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Represents what a replica has promised to the quorum.</summary>
/// <param name="Acknowledged">See <see cref="RaftCore.Acknowledged"/>.</param>
/// <param name="Election">A copy of <c>quorum-state</c>, which is written after it.</param>
/// <param name="StoredEpoch">The epoch that <c>quorum-state</c> had at the time of the write; -1 if there was no such file.</param>
/// <param name="HasLostVotes">See <see cref="ReplicaLoss.Votes"/>.</param>
/// <param name="HasPeers">Whether there are other voters, which a damaged log may not tell.</param>
internal readonly record struct Promises(
    OffsetAndEpoch Acknowledged,
    ElectionState Election,
    int StoredEpoch,
    bool HasLostVotes,
    bool HasPeers
)
{
    /// <summary>Gets <see cref="RaftCore.Committed"/> at the time of the write.</summary>
    public long Committed { get; init; }

    /// <summary>Gets whether later promises may be lost, see <see cref="ReplicaLoss.MayBeShort"/>.</summary>
    public bool MayBeShort { get; init; }

    /// <summary>Gets whether an earlier disk may have made promises, see <see cref="RaftCore.HasForgotten"/>.</summary>
    public bool HasForgotten { get; init; }
}

/// <summary>
/// Reads and writes <c>moldau.promises</c>. The file has two slots with checksums in different blocks, which are overwritten together: a
/// write costs one flush and no descriptor, and a torn or damaged slot leaves the other. Methods block.
/// </summary>
internal sealed class PromiseFile(IFileSystem files, string folder, ReplicaKey owner) : IDisposable
{
    public const string Name = OwnFiles.Promises;

    // Version 1 has neither the directory id nor the committed offset.
    private const int SlotBytes = 86,
        Version1Bytes = 62,
        SlotDistance = 4096;
    private const byte Version = 2;

    private readonly byte[] both = new byte[SlotDistance + SlotBytes];
    private IFile? file;
    private long sequence;

    // A reader ignores the flags that it does not know, so a new one needs no new version.
    [Flags]
    private enum SlotFlags : sbyte
    {
        HasLostVotes = 1,
        HasPeers = 2,
        MayBeShort = 4,
        HasForgotten = 8,
    }

    public string Path { get; } = System.IO.Path.Join(folder, Name);

    /// <summary>Returns the latest promises; null if there are none of this replica.</summary>
    /// <param name="isDamaged">Whether the file exists and has no intact slot.</param>
    public Promises? Read(out bool isDamaged)
    {
        isDamaged = false;
        if (!files.FileExists(Path))
            return null;
        using IFile stored = files.OpenUncached(Path);
        SlotContent[] slots = [.. new[] { Read(stored, 0), Read(stored, SlotDistance) }.OfType<SlotContent>()];
        isDamaged = slots.Length == 0;
        // An operator may have copied the file from another node, or formatted the directory again.
        return slots.MaxBy(static slot => slot.Sequence) is { } latest && latest.Owner == owner ? latest.Promises : null;
    }

    /// <summary>Stores promises durably. The first write after <see cref="Dispose"/> replaces the whole file.</summary>
    public void Write(in Promises promises)
    {
        Encode(promises, ++sequence).CopyTo(both, 0);
        Array.Copy(both, 0, both, SlotDistance, SlotBytes);
        if (file is not null)
        {
            file.Write(0, both);
            file.Flush();
            return;
        }

        AtomicFile.Write(files, Path, created => created.Write(0, both));
        file = files.Open(Path, FileOpen.ReadWrite);
    }

    public void Dispose()
    {
        file?.Dispose();
        file = null;
    }

    private SlotContent? Read(IFile stored, long position)
    {
        byte[] bytes = new byte[SlotBytes];
        int read = stored.Read(position, bytes);
        var reader = new WireReader(bytes.AsMemory(sizeof(uint)));
        sbyte version = reader.ReadInt8();
        int length = version == 1 ? Version1Bytes : SlotBytes;
        if (
            version is not (1 or (sbyte)Version)
            || read < length
            || BinaryPrimitives.ReadUInt32BigEndian(bytes) != Crc32C.Compute(bytes.AsSpan(sizeof(uint)..length))
        )
            return null;
        (long number, int node, var flags) = (reader.ReadInt64(), reader.ReadInt32(), (SlotFlags)reader.ReadInt8());
        var acknowledged = new OffsetAndEpoch(reader.ReadInt64(), reader.ReadInt32());
        (int storedEpoch, int epoch, int leaderId) = (reader.ReadInt32(), reader.ReadInt32(), reader.ReadInt32());
        var voted = new ReplicaKey(reader.ReadInt32(), reader.ReadUuid());
        var election = new ElectionState(epoch, leaderId, voted.Id < 0 ? null : voted);
        (Uuid directory, long committed) = version == 1 ? (owner.DirectoryId, 0) : (reader.ReadUuid(), reader.ReadInt64());
        var promises = new Promises(
            acknowledged,
            election,
            storedEpoch,
            flags.HasFlag(SlotFlags.HasLostVotes),
            flags.HasFlag(SlotFlags.HasPeers)
        )
        {
            Committed = committed,
            MayBeShort = flags.HasFlag(SlotFlags.MayBeShort),
            HasForgotten = flags.HasFlag(SlotFlags.HasForgotten),
        };
        return new SlotContent(number, new ReplicaKey(node, directory), promises);
    }

    private byte[] Encode(in Promises promises, long number)
    {
        using var writer = new WireWriter();
        writer.WriteInt32(0);
        writer.WriteInt8((sbyte)Version);
        writer.WriteInt64(number);
        writer.WriteInt32(owner.Id);
        SlotFlags flags =
            (promises.HasLostVotes ? SlotFlags.HasLostVotes : 0)
            | (promises.HasPeers ? SlotFlags.HasPeers : 0)
            | (promises.MayBeShort ? SlotFlags.MayBeShort : 0)
            | (promises.HasForgotten ? SlotFlags.HasForgotten : 0);
        writer.WriteInt8((sbyte)flags);
        writer.WriteInt64(promises.Acknowledged.Offset);
        writer.WriteInt32(promises.Acknowledged.Epoch);
        writer.WriteInt32(promises.StoredEpoch);
        writer.WriteInt32(promises.Election.Epoch);
        writer.WriteInt32(promises.Election.LeaderId);
        writer.WriteInt32(promises.Election.Voted?.Id ?? -1);
        writer.WriteUuid(promises.Election.Voted?.DirectoryId ?? Uuid.Zero);
        writer.WriteUuid(owner.DirectoryId);
        writer.WriteInt64(promises.Committed);
        byte[] bytes = writer.ToArray();
        Invariant.That(bytes.Length == SlotBytes);
        BinaryPrimitives.WriteUInt32BigEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        return bytes;
    }

    private sealed record SlotContent(long Sequence, ReplicaKey Owner, Promises Promises);
}
