using Microsoft.Win32.SafeHandles;
using Moldau.Runtime;

namespace Moldau.Streams.Disk;

/// <summary>Keeps state in <c>root/application/N</c>, where N is the first number whose folder no other instance has locked.</summary>
internal sealed class DirectoryStorage(string root) : StateStorage
{
    private const int InstancesMax = 256;

    /// <summary>Gets the default: the local data of the user, which survives a reboot, or else the temporary directory.</summary>
    public static DirectoryStorage Default =>
        new(
            Path.Combine(
                Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify)
                    is { Length: > 0 } local
                    ? local
                    : Path.GetTempPath(),
                "moldau-streams"
            )
        );

    public override string ToString() => root;

    internal override IStateFolder Open(string applicationId)
    {
        try
        {
            return Lock(Path.Combine(root, applicationId));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new IOException(
                $"cannot keep the state of '{applicationId}' in {root}: {e.Message} Choose a directory that this user can write (StreamsOptions.Storage)",
                e
            );
        }
    }

    private static Folder Lock(string application)
    {
        for (int number = 0; ; number++)
        {
            string path = Path.Combine(application, $"{number}"),
                lockFile = Path.Combine(path, ".lock");
            // Stores have the records of the application, which are not for other users.
            if (OperatingSystem.IsWindows())
                Directory.CreateDirectory(path);
            else
                Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            try
            {
                return new Folder(path, File.OpenHandle(lockFile, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
            }
            catch (IOException) when (number < InstancesMax && File.Exists(lockFile))
            {
                // Another instance has it.
            }
        }
    }

    private sealed class Folder(string path, SafeFileHandle locked) : IStateFolder
    {
        public string Name => path;

        public IReadOnlyList<string> List() => [.. new DirectoryInfo(path).EnumerateFiles().Select(static file => file.Name)];

        public IStateFile Create(string name) => new OpenFile(Path.Combine(path, name), FileMode.Create, FileAccess.ReadWrite);

        public IStateFile Open(string name) => new OpenFile(Path.Combine(path, name), FileMode.Open, FileAccess.Read);

        public void Rename(string from, string to) => File.Move(Path.Combine(path, from), Path.Combine(path, to), overwrite: true);

        public void Delete(string name) => File.Delete(Path.Combine(path, name));

        public void Dispose() => locked.Dispose();
    }

    private sealed class OpenFile(string path, FileMode mode, FileAccess access) : IStateFile
    {
        private readonly SafeFileHandle handle = File.OpenHandle(path, mode, access);

        public long Length => RandomAccess.GetLength(handle);

        public int Read(long position, Span<byte> target)
        {
            int done = 0;
            while (done < target.Length && RandomAccess.Read(handle, target[done..], position + done) is > 0 and int read)
                done += read;
            return done;
        }

        public void Write(long position, ReadOnlySpan<byte> source) => RandomAccess.Write(handle, source, position);

        public void Flush() => DiskFlush.File(handle, path);

        public void Dispose() => handle.Dispose();
    }
}
