namespace Moldau.Protocol.Batches;

/// <summary>
/// A slice of bytes that may be null, which differs from empty: a null value is a tombstone. The source of the slice determines how long it
/// is valid.
/// </summary>
public readonly struct NullableBytes : IEquatable<NullableBytes>
{
    private readonly ReadOnlyMemory<byte> memory;

    /// <summary>Initializes a value that is not null.</summary>
    public NullableBytes(ReadOnlyMemory<byte> memory)
    {
        this.memory = memory;
        HasValue = true;
    }

    /// <summary>Gets null.</summary>
    public static NullableBytes Null => default;

    /// <summary>Gets whether the value is not null. An empty value is not null.</summary>
    public bool HasValue { get; }

    /// <summary>Gets the bytes; empty if null.</summary>
    public ReadOnlyMemory<byte> Memory => memory;

    /// <summary>Gets the bytes as a span; empty if null.</summary>
    public ReadOnlySpan<byte> Span => memory.Span;

    /// <summary>Gets the length in bytes; 0 if null.</summary>
    public int Length => memory.Length;

    /// <summary>Converts an array; a null array becomes <see cref="Null"/>.</summary>
    public static implicit operator NullableBytes(byte[]? bytes) => bytes is null ? default : new(bytes);

    /// <summary>Converts memory without copying it. The result is not null, even if it is empty.</summary>
    public static implicit operator NullableBytes(ReadOnlyMemory<byte> memory) => new(memory);

    /// <summary>Converts memory without copying it. The result is not null, even if it is empty.</summary>
    public static implicit operator NullableBytes(Memory<byte> memory) => new(memory);

    /// <summary>Returns whether both values are null or have the same content.</summary>
    public static bool operator ==(NullableBytes left, NullableBytes right) => left.Equals(right);

    /// <summary>Returns whether only one value is null, or their contents differ.</summary>
    public static bool operator !=(NullableBytes left, NullableBytes right) => !left.Equals(right);

    /// <summary>Returns a copy of the bytes, or null.</summary>
    public byte[]? ToArray() => HasValue ? memory.ToArray() : null;

    /// <summary>Returns whether both values are null or have the same content.</summary>
    public bool Equals(NullableBytes other) => HasValue == other.HasValue && Span.SequenceEqual(other.Span);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NullableBytes other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        HashCode hash = default;
        hash.Add(HasValue);
        hash.AddBytes(Span);
        return hash.ToHashCode();
    }
}
