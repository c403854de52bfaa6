using Moldau.Schemas;

namespace Moldau.Registry;

/// <summary>
/// Represents the name of a subject with its context. Contexts are registries within the registry, with ids of their own:
/// <c>:.lab:orders-value</c> is the subject <c>orders-value</c> in the context <c>.lab</c>. The default context is <c>.</c>.
/// </summary>
/// <param name="Context">The context.</param>
/// <param name="Name">The name within the context; empty for the context itself.</param>
public readonly record struct SubjectName(string Context, string Name)
{
    /// <summary>The context of a subject that names none.</summary>
    public const string DefaultContext = ".";

    /// <summary>The context whose configuration and mode hold for all others that have none.</summary>
    public const string GlobalContext = ".__GLOBAL";

    /// <summary>Gets the name as clients write it, which is also that in the topic.</summary>
    public string FullName => ContextPrefix + Name;

    /// <summary>Gets what stands before the names of the context.</summary>
    public string ContextPrefix => Context == DefaultContext ? "" : $":{Context}:";

    /// <summary>Gets whether the name is that of a context itself.</summary>
    public bool IsContext => Name.Length == 0;

    /// <summary>Gets the topic whose permissions apply; null for a context.</summary>
    public string? Topic => IsContext ? null : SubjectNames.TopicOfName(Name);

    /// <summary>Gets whether the subject is in the default context.</summary>
    public bool IsDefaultContext => Context == DefaultContext;

    /// <summary>
    /// Gets whether <see cref="FullName"/> means another subject, as for <c>:.::.:orders</c>. Records contain full names, so that such a name
    /// would pass the permissions of one subject and change another one.
    /// </summary>
    public bool IsAmbiguous => IsDefaultContext && Name.StartsWith(":.", StringComparison.Ordinal);

    /// <summary>Parses a name in a request.</summary>
    /// <exception cref="RegistryException">The name is ambiguous.</exception>
    public static SubjectName Read(string text) =>
        Parse(text) is { IsAmbiguous: false } subject ? subject : throw RegistryException.AmbiguousSubject(text);

    /// <summary>Parses a name in the topic, which other registries may have written.</summary>
    public static SubjectName Parse(string text)
    {
        if (!text.StartsWith(":.", StringComparison.Ordinal))
            return new SubjectName(DefaultContext, text);
        int end = text.IndexOf(':', 1);
        return end < 0 ? new SubjectName(text[1..], "") : new SubjectName(text[1..end], text[(end + 1)..]);
    }

    /// <summary>Returns the subject that a reference in this one means: without a context, one in the same context.</summary>
    public SubjectName Find(string reference) => Parse(reference).Within(Context);

    /// <summary>Returns the subject in a context, unless it names one itself.</summary>
    public SubjectName Within(string context) => IsDefaultContext ? this with { Context = context } : this;

    /// <summary>Returns whether schemas, or settings, can have this name.</summary>
    public bool IsValid(bool isSetting) =>
        !FullName.Any(char.IsControl)
        && Name is not ("__GLOBAL" or "__EMPTY")
        && (isSetting || (Name.Length > 0 && Name != "*" && Context != GlobalContext));

    /// <inheritdoc/>
    public override string ToString() => FullName;
}
