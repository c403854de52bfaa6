using System.Buffers;
using Moldau.Client.Serialization;

namespace Moldau.Client.Tests.Serialization;

/// <summary>Writes bytes as they are, after it has waited as for a schema.</summary>
internal sealed class SlowSerializer(Func<Task> prepare) : ISerializer<ReadOnlyMemory<byte>>
{
    public ValueTask PrepareAsync(ReadOnlyMemory<byte> value, SerializationContext context, CancellationToken cancellation) =>
        new(prepare());

    public void Serialize(ReadOnlyMemory<byte> value, IBufferWriter<byte> target, SerializationContext context) => target.Write(value.Span);
}
