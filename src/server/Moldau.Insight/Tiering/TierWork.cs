namespace Moldau.Insight;

/// <summary>
/// The values of <see cref="EventField.Work"/> that the doctor tells apart. Other releases read them: do not change them.
/// </summary>
public static class TierWork
{
    /// <summary>The upload of a segment.</summary>
    public const string Copying = "Copying to the tier";

    /// <summary>A fetch or a search of records that only the object store has.</summary>
    public const string Reading = "Reading from the tier";

    /// <summary>A read that found the cache of its broker full of records that are still being sent.</summary>
    public const string Caching = "Finding room in the cache of cold reads";

    /// <summary>The download of epochs and producers by a replica that is empty or far behind.</summary>
    public const string Starting = "Starting a replica from the tier";

    /// <summary>Returns a value of the field as messages show it.</summary>
    internal static string Describe(string work) => work.Replace("the tier", "tiered storage", StringComparison.Ordinal);
}
