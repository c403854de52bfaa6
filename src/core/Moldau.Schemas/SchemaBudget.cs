namespace Moldau.Schemas;

/// <summary>Counts work that can grow faster than its input, and ends it at a limit of <see cref="SchemaLimits"/>.</summary>
/// <param name="max">The limit.</param>
/// <param name="what">The beginning of the error message, which continues with "more than", the limit and the unit.</param>
/// <param name="unit">What is counted.</param>
internal sealed class SchemaBudget(long max, string what, string unit)
{
    public long Spent { get; private set; }

    /// <summary>Gets what can still be spent.</summary>
    public long Left => max - Spent;

    /// <summary>Returns the budget for one comparison of two schemas.</summary>
    public static SchemaBudget ForComparison() => new(SchemaLimits.ComparisonStepsMax, "the comparison of the schemas takes", "steps");

    /// <summary>Returns the budget for the full names of one schema.</summary>
    public static SchemaBudget ForNames() => new(SchemaLimits.ExpandedCharsMax, "the full names of the schema's types have", "characters");

    /// <summary>Raises the limit, for further input. What has exceeded the limit before does not count against that input.</summary>
    public void Grant(long amount) => max = Math.Max(max, Spent) + amount;

    /// <exception cref="SchemaException">The limit is exceeded.</exception>
    public void Spend(long amount)
    {
        Spent += amount;
        if (Spent > max)
            throw new SchemaException($"{what} more than {max} {unit}");
    }
}
