using System.Buffers;
using Moldau.Connect.Data;
using Moldau.Protocol.Batches;

namespace Moldau.Connect.Converters;

/// <summary>Translates between Connect's data model and the bytes of keys, values or headers. Each task has its own instances.</summary>
/// <remarks>
/// A converter throws <see cref="DataException"/> for a fault of the record, and <see cref="RetriableException"/> if a system that it needs,
/// such as a schema registry, does not answer. Its methods complete synchronously unless they have to ask such a system.
/// </remarks>
public abstract class Converter : IDisposable
{
    /// <summary>Appends the bytes of a value to <paramref name="target"/>. After an exception, the caller discards what was appended.</summary>
    /// <returns>False if the result is null rather than bytes, as for a tombstone.</returns>
    public abstract ValueTask<bool> FromConnectDataAsync(
        string topic,
        Schema? schema,
        object? value,
        IBufferWriter<byte> target,
        CancellationToken cancellation
    );

    /// <summary>Returns the value that bytes stand for. It does not refer to the memory of <paramref name="bytes"/>.</summary>
    public abstract ValueTask<SchemaAndValue> ToConnectDataAsync(string topic, NullableBytes bytes, CancellationToken cancellation);

    /// <summary>Releases what the converter holds.</summary>
    public virtual void Dispose() => GC.SuppressFinalize(this);
}

/// <summary>The parts of a record that a converter can serve.</summary>
[Flags]
public enum ConverterRoles
{
    /// <summary>The key: <c>key.converter</c>.</summary>
    Key = 1,

    /// <summary>The value: <c>value.converter</c>.</summary>
    Value = 2,

    /// <summary>The values of headers: <c>header.converter</c>.</summary>
    Header = 4,

    /// <summary>Every part.</summary>
    All = Key | Value | Header,
}
