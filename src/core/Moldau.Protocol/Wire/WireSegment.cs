namespace Moldau.Protocol;

/// <summary>A part of an outgoing frame: bytes in memory or a region of a file.</summary>
public readonly struct WireSegment
{
    /// <summary>Initializes a segment in memory.</summary>
    public WireSegment(ReadOnlyMemory<byte> memory)
    {
        Memory = memory;
        Length = memory.Length;
    }

    /// <summary>Initializes a segment in a file.</summary>
    public WireSegment(FileRegion region)
    {
        Region = region;
        Length = region.Length;
    }

    /// <summary>Gets the bytes, unless <see cref="Region"/> is set.</summary>
    public ReadOnlyMemory<byte> Memory { get; }

    /// <summary>Gets the file region of a segment in a file.</summary>
    public FileRegion? Region { get; }

    /// <summary>Gets the length in bytes.</summary>
    public int Length { get; }
}
