using Moldau.Broker.Quorum.Healing;
using Moldau.Broker.Quorum.Snapshots;
using Moldau.Protocol.Batches;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tests.Quorum;

/// <summary>Damages the files of a metadata log. The damage is durable.</summary>
internal sealed class MetadataFiles(IFileSystem files, string directory = "/data")
{
    public const string FirstSegment = "00000000000000000000.log",
        Epochs = "leader-epoch-checkpoint",
        QuorumState = "quorum-state",
        Promises = PromiseFile.Name;

    public string Folder => Path.Join(directory, "__cluster_metadata-0");

    public IReadOnlyList<string> Names =>
        [.. files.ListFiles(Folder), .. files.ListFiles(directory).Where(static name => name == Promises)];

    public string LastSegment => Last(".log");

    public string LastSnapshot => Last(".checkpoint");

    /// <summary>Gets whether segments and snapshots are intact, and no salvaged records wait.</summary>
    public bool IsIntact =>
        LogSurvey.OfSegments(files, Folder, new EpochWitnesses([], [])).Flaws.Count == 0
        && new SnapshotSurvey(files, Folder, SnapshotNames.In(files, Folder)).Flaws.Count == 0
        && !Names.Any(static name => name.Contains("salvage", StringComparison.Ordinal));

    public string PathOf(string name) => Path.Join(name == Promises ? directory : Folder, name);

    public byte[] Read(string name)
    {
        using IFile file = files.Open(PathOf(name), FileOpen.Read);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }

    /// <summary>Returns the positions of the batches in a file.</summary>
    public List<int> Batches(string name = FirstSegment)
    {
        List<int> positions = [];
        var batches = new RecordBatchEnumerator(Read(name));
        while (batches.MoveNext())
            positions.Add(batches.Position);
        return positions;
    }

    public void Write(string name, long position, ReadOnlySpan<byte> bytes)
    {
        using IFile file = files.Open(PathOf(name), FileOpen.ReadWrite);
        file.Write(position, bytes);
        file.Flush();
    }

    public void Flip(string name, int position, int bit = 0) => Write(name, position, [(byte)(Read(name)[position] ^ (1 << bit))]);

    /// <summary>Flips a bit in the records of a batch.</summary>
    public void FlipInBatch(Index batch, string name = FirstSegment) =>
        Flip(name, Batches(name)[batch] + RecordBatchLayout.HeaderBytes + 5);

    public void Shorten(string name, long length)
    {
        using IFile file = files.Open(PathOf(name), FileOpen.ReadWrite);
        file.SetLength(length);
        file.Flush();
    }

    public void Delete(params IEnumerable<string> names)
    {
        foreach (string name in names)
            files.DeleteFile(PathOf(name));
        files.FlushDirectory(Folder);
        files.FlushDirectory(directory);
    }

    /// <summary>Damages a file in one of the ways that disks do. Returns what was done.</summary>
    public string DamageAtRandom(string name, Random random)
    {
        byte[] bytes = Read(name);
        int position = random.Next(bytes.Length),
            block = position / 512 * 512,
            length = Math.Min(512, bytes.Length - block);
        int kind = bytes.Length == 0 ? 0 : random.Next(7);
        if (kind == 0)
            Delete(name);
        else if (kind == 1)
            Shorten(name, position);
        else if (kind == 2)
            Write(name, block, new byte[length]);
        else if (kind == 3)
            Write(name, block, bytes.AsSpan(random.Next((bytes.Length - length) / 512 + 1) * 512, length));
        else if (kind == 4 && DataBatches(name) is [_, ..] batches)
            Flip(name, batches[random.Next(batches.Count)] + random.Next(RecordBatchLayout.BytesToMagic), random.Next(8));
        else
            Flip(name, position, random.Next(8));
        return $"damage {kind} at {position} of {name}";
    }

    private List<int> DataBatches(string name) => Path.GetExtension(name) is ".log" or ".checkpoint" ? Batches(name) : [];

    private string Last(string suffix) => Names.Last(name => name.EndsWith(suffix, StringComparison.Ordinal));
}
