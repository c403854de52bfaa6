using System.Globalization;
using System.Text;

namespace Moldau.Insight;

/// <summary>Represents something that has happened once, as a core reports it. The shell adds the time and the node.</summary>
public sealed class Occurrence
{
    /// <summary>Length to which subjects and values are kept. Clients choose them, and a name may have 32 KiB.</summary>
    public const int TextLength = 400;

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
        // The parts at odd positions were in brackets.
        string[] parts = Kind.Template.Split('[', ']');
        for (int i = 0; i < parts.Length; i++)
        {
            int start = text.Length;
            if (!Fill(parts[i], text) && i % 2 == 1)
                text.Length = start;
        }

        return text.ToString();
    }

    private static string Cut(string text) =>
        text.Length <= TextLength ? text : text[..(char.IsHighSurrogate(text[TextLength - 1]) ? TextLength - 1 : TextLength)] + "…";

    // Returns whether all fields of the part have values.
    private bool Fill(string part, StringBuilder text)
    {
        bool isComplete = true;
        string[] pieces = part.Split('{', '}');
        for (int i = 0; i < pieces.Length; i++)
        {
            string? value =
                i % 2 == 0 ? pieces[i]
                : pieces[i] == "subject" ? Subject
                : fields.GetValueOrDefault(pieces[i]);
            isComplete &= value is not null;
            foreach (char character in value ?? "?")
                text.Append(char.IsControl(character) || character is '\u2028' or '\u2029' ? '?' : character);
        }

        return isComplete;
    }
}
