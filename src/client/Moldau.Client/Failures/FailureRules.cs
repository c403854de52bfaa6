using Moldau.Client.Serialization;

namespace Moldau.Client.Failures;

/// <summary>Defines what an exception says about the record that has caused it.</summary>
internal enum FailureKind
{
    /// <summary>Another attempt may succeed: the record is retried, and then given up.</summary>
    Retriable,

    /// <summary>Another attempt would fail in the same way: the record is given up at once.</summary>
    Permanent,

    /// <summary>A dependency has failed, and not the record: the worker pauses.</summary>
    Outage,
}

/// <summary>Marks an exception that is never the fault of a record.</summary>
internal interface IOutage;

/// <summary>Represents exceptions that the application has named.</summary>
/// <param name="Type">The type of the exceptions, or a base type.</param>
/// <param name="Condition">Selects among the exceptions of the type; null for all of them.</param>
/// <param name="Kind">What they mean.</param>
internal sealed record NamedFailure(Type Type, Func<Exception, bool>? Condition, FailureKind Kind);

/// <summary>Tells a bad record from a broken dependency. Immutable.</summary>
internal sealed class FailureRules
{
    private readonly NamedFailure[] rules;

    private FailureRules(NamedFailure[] rules) => this.rules = rules;

    /// <summary>Gets the rules of a worker for which the application has named no exceptions.</summary>
    public static FailureRules None { get; } = new([]);

    /// <summary>Returns whether an exception is, or wraps, a retriable error of the client or of a schema registry.</summary>
    public static bool IsOwnOutage(Exception failure) =>
        failure is KafkaException own and not SerializationException ? own.IsRetriable : CausesOf(failure).Any(IsOwnOutage);

    /// <summary>Returns these rules and another one. The most specific rule that matches applies, in any order of the calls.</summary>
    public FailureRules With(NamedFailure rule) =>
        new([.. rules.Append(rule).OrderByDescending(static each => DepthOf(each.Type)).ThenBy(static each => each.Condition is null)]);

    /// <summary>Returns what an exception means.</summary>
    public FailureKind KindOf(Exception failure) =>
        failure is IOutage || IsOwnOutage(failure) ? FailureKind.Outage : Match(failure)?.Kind ?? FailureKind.Retriable;

    /// <summary>
    /// Returns whether an exception is an outage only because the application has named its whole type, which may cover bad records too.
    /// With a condition, the application has told them apart itself.
    /// </summary>
    public bool IsPresumedOutage(Exception failure) =>
        failure is not IOutage && !IsOwnOutage(failure) && Match(failure) is { Kind: FailureKind.Outage, Condition: null };

    private static IEnumerable<Exception> CausesOf(Exception failure) =>
        failure is AggregateException several ? several.InnerExceptions
        : failure.InnerException is { } inner ? [inner]
        : [];

    private static int DepthOf(Type type) => type.BaseType is { } parent ? DepthOf(parent) + 1 : 0;

    private NamedFailure? Match(Exception failure)
    {
        List<Exception> all = [failure];
        for (int i = 0; i < all.Count; i++)
            all.AddRange(CausesOf(all[i]));
        return Array.Find(rules, rule => all.Exists(each => rule.Type.IsInstanceOfType(each) && rule.Condition?.Invoke(each) != false));
    }
}
