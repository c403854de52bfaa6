using System.Globalization;
using System.Text;

namespace Moldau.Insight;

/// <summary>Represents something that has happened once, as a core reports it. The shell adds the time and the node.</summary>
public sealed class Occurrence
{
    /// <summary>Length to which subjects and values are kept. Clients choose them, and a name may have 32 KiB.</summary>
    public const int TextLength = 400;

    // The nouns that follow numbers in templates.
    private static readonly string[] Plurals = [" records", " partitions", " bytes"];

    private readonly Dictionary<string, string> fields = [];

    internal Occurrence(EventKind kind, string subject) => (Kind, Subject) = (kind, Cut(subject));

    /// <summary>Gets the kind.</summary>
    public EventKind Kind { get; }

    /// <summary>Gets the name of the group, topic, transaction or client.</summary>
    public string Subject { get; }

    /// <summary>Gets the values by <see cref="EventField"/>.</summary>
    public IReadOnlyDictionary<string, string> Fields => fields;

    /// <summary>Sets a field, unless the value is null. Returns this occurrence.</summary>
    public Occurrence With(string field, string? value)
    {
        if (value is not null)
            fields[field] = Cut(value);
        return this;
    }

    /// <inheritdoc cref="With(string, string?)"/>
    public Occurrence With(string field, long? value) => With(field, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the message for people: one line without control characters.</summary>
    public override string ToString()
    {
        var text = new StringBuilder();
        int position = 0;
        Fill(text, ref position);
        return text.ToString();
    }

    private static string Cut(string text) =>
        text.Length <= TextLength ? text : text[..(char.IsHighSurrogate(text[TextLength - 1]) ? TextLength - 1 : TextLength)] + "…";

    private static Predicate<string> StartOf(string rest) => noun => rest.StartsWith(noun, StringComparison.Ordinal);

    // Appends the template up to the next closing bracket. Returns whether all fields of that part have values.
    private bool Fill(StringBuilder text, ref int position)
    {
        string template = Kind.Template;
        bool isComplete = true;
        while (position < template.Length && template[position++] is not ']' and var next)
        {
            int start = text.Length;
            if (next == '{')
            {
                string name = template[position..template.IndexOf('}', position)];
                position += name.Length + 1;
                string? value = name == "subject" ? Subject : fields.GetValueOrDefault(name);
                if (name == EventField.Work && value is not null)
                    value = TierWork.Describe(value);
                isComplete &= value is not null;
                foreach (char character in value ?? "?")
                    text.Append(char.IsControl(character) || character is '\u2028' or '\u2029' ? '?' : character);
                if (value == "1" && Array.Find(Plurals, StartOf(template[position..])) is { } plural)
                {
                    text.Append(plural[..^1]);
                    position += plural.Length;
                }
            }
            else if (next != '[')
                text.Append(next);
            else if (!Fill(text, ref position))
                text.Length = start;
        }

        return isComplete;
    }
}
