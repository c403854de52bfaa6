namespace Moldau.Streams.Disk;

/// <summary>
/// Keeps files in memory. The latest instance of an application owns them, because a simulated process that is killed releases no lock.
/// </summary>
internal sealed class MemoryStorage : StateStorage
{
    private readonly Dictionary<string, Folder> folders = [];

    public override string ToString() => "memory";

    internal override IStateFolder Open(string applicationId)
    {
        lock (folders)
            return folders[applicationId] = new Folder(folders.GetValueOrDefault(applicationId)?.GiveUp() ?? []);
    }

    private sealed class Folder(Dictionary<string, MemoryFile> files) : IStateFolder
    {
        private readonly Lock gate = new();
        private bool isTaken;

        public string Name => "memory";

        private Dictionary<string, MemoryFile> Files =>
            isTaken ? throw new IOException("another instance has taken the state: give each one its own StateStorage.InMemory()") : files;

        public Dictionary<string, MemoryFile> GiveUp()
        {
            lock (gate)
                isTaken = true;
            return files;
        }

        public IReadOnlyList<string> List()
        {
            lock (gate)
                return [.. Files.Keys];
        }

        public IStateFile Create(string name)
        {
            lock (gate)
                return Files[name] = new MemoryFile();
        }

        public IStateFile Open(string name)
        {
            lock (gate)
                return Files.GetValueOrDefault(name) ?? throw new FileNotFoundException($"{name} does not exist", name);
        }

        public void Rename(string from, string to)
        {
            lock (gate)
                Files[to] = Files.Remove(from, out MemoryFile? file)
                    ? file
                    : throw new FileNotFoundException($"{from} does not exist", from);
        }

        public void Delete(string name)
        {
            lock (gate)
                Files.Remove(name);
        }

        public void Dispose() { }
    }

    private sealed class MemoryFile : IStateFile
    {
        private byte[] bytes = [];

        public long Length { get; private set; }

        public int Read(long position, Span<byte> target)
        {
            int count = (int)Math.Clamp(Length - position, 0, target.Length);
            bytes.AsSpan((int)Math.Min(position, Length), count).CopyTo(target);
            return count;
        }

        public void Write(long position, ReadOnlySpan<byte> source)
        {
            Length = Math.Max(Length, position + source.Length);
            if (Length > Array.MaxLength)
                throw new IOException("a file of a store is too large for memory: use StateStorage.InDirectory");
            if (Length > bytes.Length)
                Array.Resize(ref bytes, (int)Math.Clamp(2L * bytes.Length, Length, Array.MaxLength));
            source.CopyTo(bytes.AsSpan((int)position));
        }

        public void Flush() { }

        public void Dispose() { }
    }
}
