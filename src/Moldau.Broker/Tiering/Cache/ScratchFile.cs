using Moldau.Protocol;
using Moldau.Storage.Files;

namespace Moldau.Broker.Tiering.Cache;

/// <summary>Represents a temporary file in the folder of the cache, which its disposal deletes. Used by one caller at a time.</summary>
internal sealed class ScratchFile(IFile file, CacheFolder folder, Action delete) : IAsyncDisposable
{
    private long length;

    /// <summary>Gets the file. Its reads block, and belong within <see cref="RunAsync"/>.</summary>
    public IFile Content => file;

    /// <summary>Runs work on the threads of the folder.</summary>
    public Task RunAsync(Action work) => folder.RunAsync(work);

    /// <summary>Appends bytes, and returns their region.</summary>
    /// <exception cref="IOException">The disk has failed or is short of space.</exception>
    public async Task<FileRegion> AppendAsync(ReadOnlyMemory<byte> bytes)
    {
        if (!folder.HasSpace)
            throw new IOException($"the volume of {folder.Path} has too little free space for a temporary copy of the segment");
        var region = new FileRegion(file, length, bytes.Length);
        await RunAsync(() => file.Write(region.Position, bytes.Span));
        length += bytes.Length;
        return region;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() =>
        await RunAsync(() =>
        {
            file.Dispose();
            delete();
        });
}
