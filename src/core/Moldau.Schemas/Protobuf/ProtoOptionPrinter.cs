using System.Globalization;

namespace Moldau.Schemas.Protobuf;

/// <summary>Writes options and their values as Confluent's registry does.</summary>
/// <param name="normal">The types of the file if it shall have the normal form; null otherwise.</param>
/// <param name="isReduced">Whether to write the <see cref="ProtoReducedForm"/>.</param>
internal sealed class ProtoOptionPrinter(ProtoLines lines, ProtoTypeTable? normal, bool isReduced)
{
    private readonly ProtoOptionNormalizer? normalizer = normal is null ? null : new ProtoOptionNormalizer(normal, isReduced);

    /// <summary>Returns what writes each of the statements.</summary>
    public IEnumerable<Action> Statements(List<ProtoOption> options, string scope) =>
        Order(options, scope).Select(option => (Action)(() => WriteStatement(option)));

    /// <summary>Writes options in brackets, with a blank in front; nothing if there are none.</summary>
    public void WriteList(List<ProtoOption> options, string scope)
    {
        if (options.Count == 0)
            return;
        lines.Write(" ");
        WriteItems(Order(options, scope), Write);
    }

    public string Quote(string text) => $"\"{ProtoStrings.Escape(text, isReduced)}\"";

    private List<ProtoOption> Order(List<ProtoOption> options, string scope) =>
        options.Count == 0 || normalizer is null ? options : normalizer.Normalize(options, scope);

    private void WriteStatement(ProtoOption option)
    {
        lines.Write("option ");
        Write(option);
        lines.WriteLine(";");
    }

    private void Write(ProtoOption option)
    {
        lines.Write(option.IsExtension ? $"({option.Name})" : option.Name);
        lines.Write(option.Value.Part is null ? " = " : ".");
        if (option.Value.Part is { } part)
            Write(part);
        // Only the list of the option itself stands on one line if it has one item.
        else if (normal is null && option.Value.Kind == ProtoValueKind.List)
            WriteItems(option.Value.Items, WriteValue);
        else
            WriteValue(option.Value);
    }

    private void WriteValue(ProtoValue value)
    {
        switch (value.Kind)
        {
            case ProtoValueKind.Text:
                lines.Write(Quote(normal is null || isReduced ? value.Text : ProtoStrings.FromBytes(ProtoStrings.ToBytes(value.Text))));
                break;
            // 0x10 and 16 are the same number.
            case ProtoValueKind.Number when normal is not null && value.Text.Contains('x', StringComparison.OrdinalIgnoreCase):
                lines.Write(ProtoTokenizer.ParseInteger(value.Text)?.ToString(CultureInfo.InvariantCulture) ?? value.Text);
                break;
            case ProtoValueKind.List when normal is not null && value.Items.Count == 1:
                WriteValue(value.Items[0]);
                break;
            case ProtoValueKind.List:
                WriteLines("[", value.Items, WriteValue, "]");
                break;
            case ProtoValueKind.Map:
                WriteLines(
                    "{",
                    normal is null ? value.Entries : [.. value.Entries.OrderBy(static entry => entry.Key, StringComparer.Ordinal)],
                    WriteEntry,
                    "}"
                );
                break;
            default:
                lines.Write(value.Text);
                break;
        }
    }

    private void WriteEntry(KeyValuePair<string, ProtoValue> entry)
    {
        lines.Write($"{entry.Key}: ");
        WriteValue(entry.Value);
    }

    private void WriteItems<T>(List<T> items, Action<T> write)
    {
        if (items.Count != 1)
        {
            WriteLines("[", items, write, "]");
            return;
        }

        lines.Write("[");
        write(items[0]);
        lines.Write("]");
    }

    private void WriteLines<T>(string open, List<T> items, Action<T> write, string close)
    {
        lines.WriteLine(open);
        lines.Level++;
        for (int i = 0; i < items.Count; i++)
        {
            write(items[i]);
            lines.WriteLine(i < items.Count - 1 ? "," : "");
        }

        lines.Level--;
        lines.Write(close);
    }
}
