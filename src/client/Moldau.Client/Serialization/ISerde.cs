using System.Buffers;

namespace Moldau.Client.Serialization;

/// <summary>Writes keys or values of a type as bytes. Thread-safe. Null is never passed: a null value is a tombstone.</summary>
/// <typeparam name="T">The type of the keys or values.</typeparam>
public interface ISerializer<in T>
{
    /// <summary>Writes a value.</summary>
    /// <param name="value">The value.</param>
    /// <param name="target">The buffer to which the value is appended.</param>
    /// <param name="context">Where the value belongs.</param>
    void Serialize(T value, IBufferWriter<byte> target, SerializationContext context);

    /// <summary>
    /// Gets what <see cref="Serialize"/> needs for a value, for example the id of a schema from a registry. Called before each value, so
    /// that it should return a completed task when the schema is known. By default there is nothing to prepare.
    /// </summary>
    ValueTask PrepareAsync(T value, SerializationContext context, CancellationToken cancellation) => ValueTask.CompletedTask;
}

/// <summary>Reads keys or values of a type from bytes. Thread-safe. Null is never passed: a null value is a tombstone.</summary>
/// <typeparam name="T">The type of the keys or values.</typeparam>
public interface IDeserializer<out T>
{
    /// <summary>Reads a value.</summary>
    /// <param name="data">The bytes, a slice of an array with several records. A value that keeps the slice keeps all of the array in memory.</param>
    /// <param name="context">Where the value comes from.</param>
    T Deserialize(ReadOnlyMemory<byte> data, SerializationContext context);

    /// <summary>
    /// Gets what <see cref="Deserialize"/> needs for these bytes, for example the schema whose id they contain. Called before each value, so
    /// that it should return a completed task when the schema is known. By default there is nothing to prepare.
    /// </summary>
    ValueTask PrepareAsync(ReadOnlyMemory<byte> data, SerializationContext context, CancellationToken cancellation) =>
        ValueTask.CompletedTask;
}

/// <summary>Writes and reads keys or values of a type. <see cref="Serdes"/> has those of common types.</summary>
/// <typeparam name="T">The type of the keys or values.</typeparam>
public interface ISerde<T> : ISerializer<T>, IDeserializer<T>;
