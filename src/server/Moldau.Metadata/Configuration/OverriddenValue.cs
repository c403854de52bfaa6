namespace Moldau.Metadata.Configuration;

/// <summary>Represents a value of a node's file or command line that is not in force, because a dynamic one differs from it.</summary>
/// <param name="Name">The key in the file.</param>
/// <param name="Text">Its value there.</param>
/// <param name="DynamicName">The dynamic key, which may have another unit.</param>
/// <param name="DynamicText">Its value.</param>
/// <param name="Source">Where that is set.</param>
public sealed record OverriddenValue(string Name, string Text, string DynamicName, string DynamicText, ConfigSource Source)
{
    /// <summary>Returns the overridden values of a node, by name.</summary>
    public static IEnumerable<OverriddenValue> In(ConfigLayers layers) =>
        from given in layers.File.OrderBy(static each => each.Key, StringComparer.Ordinal)
        let first = (
            from place in layers.Places
            from name in SynonymLookup.Of(given.Key)
            where place.Values.ContainsKey(name)
            select new OverriddenValue(given.Key, given.Value, name, place.Values[name], place.Source)
        ).First()
        where first.Source != ConfigSource.File && Comparable(first.Name, first.Text) != Comparable(first.DynamicName, first.DynamicText)
        select first;

    private static string Comparable(string name, string text) =>
        SynonymLookup.Of(name).Count > 1 ? SynonymLookup.Convert(TopicKeys.RetentionMs, name, text.Trim())
        : DynamicKeys.Find(name) is { } key ? key.Normalize(text)
        : text;
}
