using Moldau.Streams.Formats;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>How an aggregate takes values in: from a seed, from its first value, or by counting.</summary>
internal sealed class Fold<TValue, TResult>
{
    public Maybe<TResult> Seed { get; init; }

    public required Func<Maybe<TResult>, TValue, TResult> Step { get; init; }

    /// <summary>Gets what combines two sessions.</summary>
    public Func<Maybe<TResult>, TResult, TResult>? Combine { get; init; }

    /// <summary>Gets whether a record without a value counts in a tumbling, hopping or session window, as it does in Kafka Streams.</summary>
    public bool TakesTombstones { get; init; }

    /// <summary>Adds a value. The delegate may change its accumulator in place, so each accumulator begins as a copy.</summary>
    public Maybe<TResult> Add(Maybe<TResult> sum, TValue value, StateCodec<TResult> codec) =>
        new(sum.HasValue || Seed.HasValue ? Step(OrSeed(sum, codec), value) : codec.Copy(Step(sum, value)));

    public Maybe<TResult> Merge(Maybe<TResult> sum, TResult session, StateCodec<TResult> codec) =>
        new(Combine!(OrSeed(sum, codec), session));

    private Maybe<TResult> OrSeed(Maybe<TResult> sum, StateCodec<TResult> codec) =>
        sum.HasValue || !Seed.HasValue ? sum : new(codec.Copy(Seed.Value));
}

internal static class Fold
{
    public static Fold<TValue, long> Count<TValue>() =>
        new()
        {
            Seed = new(0),
            Step = static (count, _) => count.Value + 1,
            Combine = static (count, other) => count.Value + other,
            TakesTombstones = true,
        };

    public static Fold<TValue, TResult> From<TValue, TResult>(
        TResult seed,
        Func<TResult, TValue, TResult> add,
        Func<TResult, TResult, TResult>? merge = null
    ) =>
        new()
        {
            Seed = new(seed),
            Step = (sum, value) => add(sum.Value, value),
            Combine = merge is null ? null : (sum, other) => merge(sum.Value, other),
        };

    public static Fold<TValue, TValue> Reduce<TValue>(Func<TValue, TValue, TValue> combine)
    {
        return new() { Step = Step, Combine = Step };

        TValue Step(Maybe<TValue> sum, TValue value) => sum.HasValue ? combine(sum.Value, value) : value;
    }
}
