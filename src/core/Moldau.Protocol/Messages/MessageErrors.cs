namespace Moldau.Protocol.Messages;

/// <summary>Creates the exceptions that generated messages throw.</summary>
internal static class MessageErrors
{
    public static MessageVersionException NoVersion(MessageSchema schema, short version) =>
        new($"{schema.Name} has no version {version}; it has {schema.Versions}");

    /// <summary>Returns the error for a set field that the version lacks and that must not be omitted.</summary>
    public static MessageVersionException Lacks(string field, short version) => new($"{field} is set, but version {version} lacks it");

    public static MessageVersionException Null(string field, short version) =>
        new($"{field} is null, which version {version} does not allow");
}
