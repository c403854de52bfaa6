namespace Moldau.Security;

/// <summary>Represents an authenticated identity, written <c>User:alice</c> as in Kafka.</summary>
/// <param name="Type">The kind of identity; <c>User</c> for everything that logs in.</param>
/// <param name="Name">The name within that kind.</param>
public sealed record Principal(string Type, string Name)
{
    /// <summary>The type of users.</summary>
    public const string User = "User";

    /// <summary>Gets the principal of connections on listeners without authentication.</summary>
    public static Principal Anonymous { get; } = new(User, "ANONYMOUS");

    /// <summary>Gets the form in which access control entries write the principal.</summary>
    public string Text { get; } = $"{Type}:{Name}";

    /// <summary>
    /// Parses the form <c>User:alice</c>. Text without a colon is the name of a principal without a type, which nobody has.
    /// </summary>
    public static Principal Parse(string text)
    {
        int colon = text.IndexOf(':');
        return colon < 0
            ? new Principal("", text)
            : new Principal(text.StartsWith("User:", StringComparison.Ordinal) ? User : text[..colon], text[(colon + 1)..]);
    }

    /// <inheritdoc/>
    public override string ToString() => Text;
}
