namespace Moldau.Metadata.Configuration;

/// <summary>Creates the warnings about keys without effect, whether they are set in the node's file or through the admin API.</summary>
public static class EffectNotes
{
    /// <summary>Returns a warning for each key without effect, ordered by name.</summary>
    public static IEnumerable<string> Each(IEnumerable<(string Name, KeyEffect Effect)> keys) =>
        WithoutEffect(keys).Select(static key => $"{key.Name} is accepted and has no effect {Suffix(key.Effect)}");

    /// <summary>Returns one warning for all keys that Moldau does not need and one for all keys whose feature is missing.</summary>
    public static IEnumerable<string> Together(IEnumerable<(string Name, KeyEffect Effect)> keys) =>
        WithoutEffect(keys)
            .GroupBy(static key => key.Effect, static key => key.Name)
            .OrderBy(static group => group.Key == KeyEffect.NotYet)
            .Select(static group => $"accepted, without effect {Suffix(group.Key)}: {string.Join(", ", group)}");

    private static IEnumerable<(string Name, KeyEffect Effect)> WithoutEffect(IEnumerable<(string Name, KeyEffect Effect)> keys) =>
        keys.Where(static key => key.Effect != KeyEffect.InForce).Distinct().OrderBy(static key => key.Name, StringComparer.Ordinal);

    private static string Suffix(KeyEffect effect) => effect == KeyEffect.NotYet ? "yet" : "here";
}
