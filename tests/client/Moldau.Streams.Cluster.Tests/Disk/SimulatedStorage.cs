using Moldau.Runtime.Files;
using Moldau.Simulation.Disk;
using Moldau.Storage.Files;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Cluster.Tests.Disk;

/// <summary>Keeps state on a simulated disk that can lose its power, with the rules of Windows for open files.</summary>
internal sealed class SimulatedStorage : StateStorage, IStateFolder
{
    public SimulatedStorage(int seed)
    {
        Disk = new SimulatedDisk((ulong)seed) { HoldsOpenFiles = true, HasWindowsNames = true };
        Disk.CreateDirectory(Name);
        Disk.FlushDirectory("/");
    }

    public SimulatedDisk Disk { get; }

    public string Name => "/state";

    public long BytesRead { get; private set; }

    public long BytesWritten { get; private set; }

    public IEnumerable<string> Tables => List().Where(static name => name.EndsWith(".table", StringComparison.Ordinal));

    public IReadOnlyList<string> List() => Disk.ListFiles(Name);

    public IStateFile Create(string name) => new OpenFile(this, Disk.Open($"{Name}/{name}", FileOpen.CreateEmpty));

    IStateFile IStateFolder.Open(string name) => new OpenFile(this, Disk.Open($"{Name}/{name}", FileOpen.Read));

    public void Rename(string from, string to) => Disk.Rename($"{Name}/{from}", $"{Name}/{to}");

    public void Delete(string name) => Disk.DeleteFile($"{Name}/{name}");

    /// <summary>Changes one byte of a file.</summary>
    public void Damage(string name, long position)
    {
        using IFile file = Disk.Open($"{Name}/{name}", FileOpen.ReadWrite);
        Span<byte> one = [0];
        file.Read(position, one);
        file.Write(position, [(byte)(one[0] ^ 4)]);
    }

    public void Dispose() { }

    internal override IStateFolder Open(string applicationId) => this;

    private sealed class OpenFile(SimulatedStorage storage, IFile file) : IStateFile
    {
        public long Length => file.Length;

        public int Read(long position, Span<byte> target)
        {
            storage.BytesRead += target.Length;
            return file.Read(position, target);
        }

        public void Write(long position, ReadOnlySpan<byte> source)
        {
            storage.BytesWritten += source.Length;
            file.Write(position, source);
        }

        public void Flush() => file.Flush();

        public void Dispose() => file.Dispose();
    }
}
