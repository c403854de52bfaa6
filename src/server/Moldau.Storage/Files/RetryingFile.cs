using Microsoft.Win32.SafeHandles;
using Moldau.Runtime.Files;

namespace Moldau.Storage.Files;

/// <summary>
/// Represents an open file whose writes are retried after space was reclaimed. A failed flush is final and is not retried.
/// </summary>
internal sealed class RetryingFile(RetryingFileSystem owner, string path, IFile file) : IFile
{
    // Only for a file whose system cannot tell what is cached, from the first question on.
    private volatile RecentWrites? recent;

    public SafeFileHandle? Handle => file.Handle;

    public long Length
    {
        get
        {
            using (owner.Calls.Enter(path))
                return file.Length;
        }
    }

    public int Read(long position, Span<byte> target)
    {
        using (owner.Calls.Enter(path))
            return file.Read(position, target);
    }

    // Bytes from the disk must not pass for cached ones, which are sent unchecked.
    public int ReadCached(long position, Span<byte> target) =>
        file.TellsCached ? file.ReadCached(position, target)
        : (recent ??= new RecentWrites(owner.Time)).Contain(position) ? Read(position, target)
        : -1;

    public void Write(long position, ReadOnlySpan<byte> source)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                using (owner.Calls.Enter(path))
                    file.Write(position, source);
                recent?.Add(position, source.Length);
                return;
            }
            catch (DiskException failure)
            {
                if (!owner.ShouldRetry(failure, attempt))
                    throw;
            }
        }
    }

    public void SetLength(long length) => owner.Run(path, () => file.SetLength(length));

    public void Flush()
    {
        using (owner.Calls.Enter(path))
            file.Flush();
    }

    public void FlushTo(int length)
    {
        using (owner.Calls.Enter(path))
            file.FlushTo(length);
    }

    public bool TryWriteBack(long position, int bytes, bool waits)
    {
        using (owner.Calls.Enter(path))
            return file.TryWriteBack(position, bytes, waits);
    }

    public void Dispose()
    {
        using (owner.Calls.Enter(path))
            file.Dispose();
    }
}
