using System.Globalization;

namespace Moldau.Registry.Rest;

/// <summary>
/// Represents the path and the query of a request. A path such as <c>/contexts/.lab/subjects/orders</c> means the same as
/// <c>/subjects/:.lab:orders</c>.
/// </summary>
internal sealed class RequestTarget
{
    private readonly ILookup<string, string> query;

    /// <exception cref="RegistryException">The name of the context or of the subject is invalid.</exception>
    public RequestTarget(string target)
    {
        string[] parts = target.Split('?', 2);
        Path = [.. parts[0].Split('/', StringSplitOptions.RemoveEmptyEntries).Select(Uri.UnescapeDataString)];
        query = (parts.Length > 1 ? parts[1].Split('&', StringSplitOptions.RemoveEmptyEntries) : [])
            .Select(static pair => pair.Split('=', 2))
            .ToLookup(static sides => Decode(sides[0]), static sides => sides.Length > 1 ? Decode(sides[1]) : "", StringComparer.Ordinal);
        if (Path is ["contexts", var context, _, ..])
        {
            Context = Normalize(context);
            Path = Path[2..];
        }

        Subject = Read(
            Path switch
            {
                ["subjects" or "config" or "mode", var name, ..] => name,
                ["compatibility", "subjects", var name, ..] => name,
                _ => "",
            }
        );
    }

    /// <summary>Gets the parts of the path, without those of the context.</summary>
    public string[] Path { get; }

    /// <summary>Gets the context that the path names; otherwise the default one.</summary>
    public string Context { get; } = SubjectName.DefaultContext;

    /// <summary>Gets or sets the subject that the path means; otherwise its context. Permissions and operations both use this one.</summary>
    public SubjectName Subject { get; set; }

    /// <summary>Returns the subject that a parameter of the query names; otherwise the context of the path.</summary>
    /// <exception cref="RegistryException">The name is ambiguous.</exception>
    public SubjectName SubjectIn(string name) => Read(Text(name) ?? "");

    /// <summary>Returns the filter of the parameter <c>subjectPrefix</c>, in which <c>:*:</c> stands for all contexts.</summary>
    /// <param name="standard">The prefix if the query has none.</param>
    /// <exception cref="RegistryException">The name is ambiguous.</exception>
    public Func<SubjectName, bool> SubjectFilter(string standard)
    {
        string prefix = Text("subjectPrefix") ?? standard;
        bool isEverywhere = prefix.StartsWith(":*:", StringComparison.Ordinal);
        SubjectName start = isEverywhere ? new SubjectName("", prefix[3..]) : Read(prefix);
        return subject =>
            (isEverywhere || subject.Context == start.Context) && subject.Name.StartsWith(start.Name, StringComparison.Ordinal);
    }

    public string? Text(string name) => query[name].FirstOrDefault();

    public IEnumerable<string> Texts(string name) => query[name];

    public bool Flag(string name) => string.Equals(Text(name), "true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the part of a list that the query asks for with <c>offset</c> and <c>limit</c>.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> items)
    {
        int limit = Number("limit", -1);
        items = items.Skip(Math.Max(0, Number("offset", 0)));
        return limit > 0 ? items.Take(limit) : items;
    }

    /// <summary>Returns a context with its dot, and without colons.</summary>
    public static string Normalize(string context)
    {
        context = context.Trim(':');
        if (context.Contains(':', StringComparison.Ordinal))
            throw RegistryException.BadRequest($"Context name '{context}' cannot contain a colon");
        return context.StartsWith('.') ? context : "." + context;
    }

    private SubjectName Read(string name) => SubjectName.Read(name).Within(Context);

    private int Number(string name, int standard)
    {
        if (Text(name) is not { } text)
            return standard;
        return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw RegistryException.NotFound();
    }

    private static string Decode(string text) => Uri.UnescapeDataString(text.Replace('+', ' '));
}
