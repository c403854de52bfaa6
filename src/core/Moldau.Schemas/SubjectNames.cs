namespace Moldau.Schemas;

/// <summary>Relates the subjects of a schema registry to the topics whose permissions they have.</summary>
public static class SubjectNames
{
    private const string KeySuffix = "-key",
        ValueSuffix = "-value";

    /// <summary>
    /// Returns <c>orders</c> for <c>orders-key</c> and <c>orders-value</c>, in any context (<c>:.lab:orders-value</c>). Other subjects,
    /// such as names of records, count as topics of that name.
    /// </summary>
    public static string TopicOf(string subject) =>
        TopicOfName(subject.StartsWith(":.", StringComparison.Ordinal) ? subject[(subject.IndexOf(':', 1) + 1)..] : subject);

    /// <summary>As <see cref="TopicOf"/>, for the name of a subject within its context.</summary>
    public static string TopicOfName(string name) =>
        name is KeySuffix or ValueSuffix ? name
        : name.EndsWith(KeySuffix, StringComparison.Ordinal) ? name[..^KeySuffix.Length]
        : name.EndsWith(ValueSuffix, StringComparison.Ordinal) ? name[..^ValueSuffix.Length]
        : name;
}
