namespace Moldau.Client.Groups;

/// <summary>Represents what a member subscribes to.</summary>
/// <param name="Topics">The names of topics.</param>
/// <param name="Pattern">The regular expression for further topics, which the coordinator evaluates; null for none.</param>
internal sealed record Subscription(IReadOnlySet<string> Topics, string? Pattern = null)
{
    public static readonly Subscription None = new(new HashSet<string>());

    public bool IsEmpty => Topics.Count == 0 && Pattern is null;
}
