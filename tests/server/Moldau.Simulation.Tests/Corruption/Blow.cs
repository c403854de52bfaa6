using Moldau.Protocol.Batches;
using Moldau.Simulation.Disk;

namespace Moldau.Simulation.Tests.Corruption;

/// <summary>Represents damage to one file before it is done.</summary>
/// <param name="What">The description for the trace.</param>
/// <param name="From">The first byte that it may change.</param>
/// <param name="To">The position after the last one.</param>
/// <param name="Strike">Does the damage.</param>
internal sealed record Blow(string What, int From, int To, Action Strike)
{
    /// <summary>Gets the bytes that it writes at <see cref="From"/>; none if it shortens or removes the file.</summary>
    public byte[] Written { get; private init; } = [];

    /// <summary>Draws damage to a file. It often aims at the header fields that no checksum covers, and at the tail.</summary>
    /// <param name="random">The source of choices.</param>
    /// <param name="disk">The disk.</param>
    /// <param name="path">The file.</param>
    /// <param name="sources">The files whose blocks may be misdirected into it.</param>
    public static Blow Draw(SeededRandom random, DiskDamage disk, string path, IReadOnlyList<string> sources)
    {
        byte[] content = disk.Read(path);
        // The journal is preallocated, and damage to its zeros would mostly be idle.
        int length = random.Chance(900) ? content.AsSpan().LastIndexOfAnyExcept((byte)0) + 1 : content.Length;
        int choice = random.Below(10);
        if (length == 0 || choice == 0)
            return new($"loses {path}", 0, int.MaxValue, () => disk.Lose(path));
        List<StoredBatch> batches = StoredBatches.Of(content);
        StoredBatch? batch =
            batches.Count == 0 ? null
            : random.Chance(300) ? batches[^1]
            : random.Pick(batches);
        int at = random.Chance(300) ? length - 1 - random.Below(Math.Min(length, 100)) : random.Below(length);
        int size = random.Pick([512, 512, 4096]);
        int block = at / size * size;
        switch (choice)
        {
            case < 3:
                int kept = random.Pick([0, at, block, batch?.Position ?? at]);
                return new($"shortens {path} from {content.Length} to {kept} bytes", kept, int.MaxValue, () => disk.Shorten(path, kept));
            case 3:
                return new($"zeroes {size} bytes at {block} of {path}", block, block + size, () => disk.Zero(path, block, size))
                {
                    Written = new byte[size],
                };
            case 4:
                return Misdirect(random, disk, random.Chance(300) ? path : random.Pick(sources), path, block, size);
            default:
                at = batch is { } aimed && random.Chance(600) ? aimed.Position + HeaderByte(random) : at;
                int bit = random.Below(8);
                return new($"flips bit {bit} of byte {at} of {path}", at, at + 1, () => disk.FlipBit(path, at, bit))
                {
                    Written = [(byte)(content[at] ^ (1 << bit))],
                };
        }
    }

    /// <summary>Returns the content of a file after <see cref="Written"/> was written to it.</summary>
    public byte[] Overwrite(byte[] content)
    {
        byte[] after = [.. content];
        Written.AsSpan(0, Math.Min(Written.Length, after.Length - From)).CopyTo(after.AsSpan(From));
        return after;
    }

    private static Blow Misdirect(SeededRandom random, DiskDamage disk, string source, string path, int block, int size)
    {
        byte[] foreign = disk.Read(source);
        int from = random.Below(foreign.Length + 1) / size * size;
        string what = $"misdirects {size} bytes at {from} of {source} to {block} of {path}";
        return new(what, block, block + size, () => disk.Misdirect(source, from, path, block, size))
        {
            Written = [.. foreign.Skip(from).Concat(new byte[size]).Take(size)],
        };
    }

    // The lowest bytes of offset, length and epoch give values that look right.
    private static int HeaderByte(SeededRandom random) =>
        random.Chance(500)
            ? random.Pick([RecordBatchLayout.Length, RecordBatchLayout.LeaderEpoch, RecordBatchLayout.Magic]) - 1
            : random.Below(RecordBatchLayout.Crc);
}
