using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Files;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents a temporary file, which its disposal deletes. Used by one caller at a time.</summary>
/// <param name="file">The file.</param>
/// <param name="folder">The folder on whose threads it is used.</param>
/// <param name="hasSpace">Returns whether the file may grow.</param>
/// <param name="delete">Deletes the closed file.</param>
/// <param name="scheduler">The scheduler.</param>
internal sealed class ScratchFile(IFile file, string folder, Func<bool> hasSpace, Action delete, IScheduler scheduler) : IAsyncDisposable
{
    private long length;

    /// <summary>Gets the file. Its reads block, and belong within <see cref="RunAsync(Action)"/>.</summary>
    public IFile Content => file;

    /// <summary>Runs work on the threads of the folder.</summary>
    public Task RunAsync(Action work) => scheduler.RunBlockingOn(folder, work);

    /// <summary>Runs work on the threads of the folder, and returns its result.</summary>
    public Task<T> RunAsync<T>(Func<T> work) => scheduler.ComputeOn(folder, work);

    /// <summary>Appends bytes, and returns their region.</summary>
    /// <exception cref="IOException">The disk has failed or is short of space.</exception>
    public async Task<FileRegion> AppendAsync(ReadOnlyMemory<byte> bytes)
    {
        if (!hasSpace())
            throw new IOException($"the volume of {folder} has too little free space for a temporary copy of the segment");
        var region = new FileRegion(file, length, bytes.Length);
        await RunAsync(() => file.Write(region.Position, bytes.Span));
        length += bytes.Length;
        return region;
    }

    public async ValueTask DisposeAsync() =>
        await RunAsync(() =>
        {
            file.Dispose();
            delete();
        });
}
