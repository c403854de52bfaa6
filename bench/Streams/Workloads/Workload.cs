using System.Buffers;
using System.Text;
using Moldau.Protocol.Batches;

namespace Moldau.Streams.Bench.Workloads;

/// <summary>Represents a record of an input topic. Its bytes are valid until the next one is generated.</summary>
internal readonly record struct InputRecord(string Topic, NullableBytes Key, NullableBytes Value, long TimeMs);

/// <summary>Generates the input of one run of a query, and computes the results that it must give, without any engine.</summary>
internal abstract class Workload(params string[] topics)
{
    private readonly ArrayBufferWriter<byte> key = new(),
        value = new();

    public IReadOnlyList<string> Topics => topics;

    public abstract InputRecord Next();

    /// <summary>Returns the results of all records so far.</summary>
    public abstract ResultDigest Expected();

    protected static ReadOnlyMemory<byte> Text(string text) => Encoding.UTF8.GetBytes(text);

    protected ReadOnlyMemory<byte> Key(params ReadOnlySpan<long> numbers) => Numbers(key, numbers);

    protected ReadOnlyMemory<byte> Value(long number) => Numbers(value, number);

    protected ReadOnlyMemory<byte> Value<T>(T fields)
        where T : IEvent<T>
    {
        value.ResetWrittenCount();
        fields.Write(new FieldWriter(value));
        return value.WrittenMemory;
    }

    private static ReadOnlyMemory<byte> Numbers(ArrayBufferWriter<byte> target, params ReadOnlySpan<long> numbers)
    {
        target.ResetWrittenCount();
        foreach (long number in numbers)
            new FieldWriter(target).Add(number);
        return target.WrittenMemory;
    }
}
