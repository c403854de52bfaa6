using Microsoft.Win32.SafeHandles;
using Moldau.Broker.Tiering.Cache;
using Moldau.Protocol;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>Presents regions of a scratch file as one log: the intact parts of a segment, and the batches that replace the others.</summary>
internal sealed class PatchedLog(ScratchFile scratch) : IRegionFile
{
    private readonly List<(int Start, FileRegion Region)> parts = [];

    public int SizeBytes { get; private set; }

    /// <inheritdoc/>
    public SafeFileHandle? Handle => null;

    /// <summary>Adds bytes that the scratch file has.</summary>
    public void Keep(int position, int endPosition) => Add(new FileRegion(scratch.Content, position, endPosition - position));

    /// <summary>Adds other batches.</summary>
    /// <exception cref="IOException">The scratch file has failed.</exception>
    public async Task AddAsync(ReadOnlyMemory<byte> batches) => Add(await scratch.AppendAsync(batches));

    /// <inheritdoc/>
    public int Read(long position, Span<byte> target)
    {
        int wanted = (int)Math.Clamp(SizeBytes - position, 0, target.Length);
        for (int read = 0, i = Sorted.Floor(parts, position, static part => part.Start); read < wanted; i++)
        {
            (int start, FileRegion region) = parts[i];
            int skipped = (int)(position + read - start),
                count = Math.Min(region.Length - skipped, wanted - read);
            new FileRegion(region.File, region.Position + skipped, count).ReadInto(target.Slice(read, count));
            read += count;
        }

        return wanted;
    }

    /// <inheritdoc/>
    public Task? RunRead(Action read) => scratch.RunAsync(read);

    /// <inheritdoc/>
    public void Release() { }

    private void Add(FileRegion region)
    {
        if (region.Length == 0)
            return;
        parts.Add((SizeBytes, region));
        SizeBytes = checked(SizeBytes + region.Length);
    }
}
