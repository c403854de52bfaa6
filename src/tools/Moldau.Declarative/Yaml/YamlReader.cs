using Moldau.Encodings;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Moldau.Declarative.Yaml;

/// <summary>
/// Turns the events of YamlDotNet's parser into values, with anchors and merge keys. The <see cref="Limits"/> apply to all files of one
/// reader together.
/// </summary>
internal sealed class YamlReader
{
    private const string StandardTags = "tag:yaml.org,2002:";

    private readonly Dictionary<string, (YamlValue Value, Size Size)> anchors = [];
    private Parser parser = null!;
    private string file = "";
    private long bytes;
    private Size size;

    /// <summary>Returns the documents of a file.</summary>
    /// <exception cref="ResourceException">The file is not YAML, or exceeds a limit.</exception>
    public List<YamlValue> Read(string name, byte[] content)
    {
        if ((bytes += content.Length) > Limits.TotalBytes)
            throw new Place(name, 0).Error($"the files have more than {Limits.TotalBytes >> 20} MiB together");
        string text = UnicodeText.Decode(content);
        // The parser would take it for the end of the file.
        if (text.IndexOf('\0') is >= 0 and var zero)
            throw new Place(name, text.AsSpan(0, zero).Count('\n') + 1).Error(
                "the file has a zero byte. Save it as UTF-8, or check whether it is damaged"
            );
        (file, parser) = (name, new Parser(new StringReader(text)));
        List<YamlValue> documents = [];
        try
        {
            parser.Consume<StreamStart>();
            while (parser.TryConsume<DocumentStart>(out _))
            {
                anchors.Clear();
                documents.Add(ReadValue(depth: 0));
                parser.Consume<DocumentEnd>();
            }
        }
        catch (YamlException malformed)
        {
            throw At(malformed.End.Line > 0 ? malformed.End : malformed.Start).Error($"not valid YAML: {malformed.Message.TrimEnd('.')}");
        }
        catch (InvalidOperationException)
        {
            // The parser's answer to some brackets that are not closed.
            throw At(parser.Current?.End ?? Mark.Empty).Error("not valid YAML: a bracket or a quote is not closed");
        }

        return documents;
    }

    private Place At(Mark mark) => new(file, (int)mark.Line);

    private YamlValue ReadValue(int depth)
    {
        if (parser.TryConsume<AnchorAlias>(out var alias))
        {
            if (!anchors.TryGetValue(alias.Value.Value, out var target))
                throw At(alias.Start).Error($"*{alias.Value} has no anchor before it. Put a text that begins with * in quotes");
            Count(At(alias.Start), target.Size);
            return target.Value;
        }

        NodeEvent node = parser.Consume<NodeEvent>();
        (Place place, Size before) = (At(node.Start), size);
        if (depth > Limits.Depth)
            throw place.Error($"values are nested more than {Limits.Depth} deep");
        if (node.Tag is { IsEmpty: false, IsNonSpecific: false } && !node.Tag.Value.StartsWith(StandardTags, StringComparison.Ordinal))
            throw place.Error($"the tag {node.Tag.Value} is not supported. Put a text that begins with ! in quotes");
        Count(place, new Size(1, (node as Scalar)?.Value.Length ?? 0));
        YamlValue value = node switch
        {
            Scalar { Style: ScalarStyle.Plain, Tag.IsEmpty: true, Value: "" or "~" or "null" or "Null" or "NULL" } => new YamlValue(place),
            Scalar scalar => new YamlValue(place) { Text = TextOf(scalar) },
            SequenceStart => new YamlValue(place) { Items = ReadItems(depth + 1) },
            _ => new YamlValue(place) { Entries = ReadEntries(depth + 1) },
        };
        if (!node.Anchor.IsEmpty)
            anchors[node.Anchor.Value] = (value, new Size(size.Values - before.Values, size.Characters - before.Characters));
        return value;
    }

    private List<YamlValue> ReadItems(int depth)
    {
        List<YamlValue> items = [];
        while (!parser.TryConsume<SequenceEnd>(out _))
            items.Add(ReadValue(depth));
        return items;
    }

    private List<YamlEntry> ReadEntries(int depth)
    {
        List<YamlEntry> entries = [],
            merged = [];
        HashSet<string> keys = [];
        while (!parser.TryConsume<MappingEnd>(out _))
        {
            if (!parser.TryConsume<Scalar>(out var key))
                throw At(parser.Current!.Start).Error("a key must be a text. Put one that begins with *, [ or { in quotes");
            Count(At(key.Start), new Size(1, key.Value.Length));
            YamlValue value = ReadValue(depth);
            if (key is { Style: ScalarStyle.Plain, Value: "<<" })
                merged.AddRange((value.Items ?? [value]).SelectMany(static source => source.AsMap()));
            else if (keys.Add(key.Value))
                entries.Add(new YamlEntry(TextOf(key), At(key.Start), value));
            else
                throw At(key.Start).Error($"'{key.Value}' is given twice");
        }

        entries.AddRange(merged.Where(entry => keys.Add(entry.Key)));
        return entries;
    }

    // A comment in another encoding does no harm. A value would become another one.
    private string TextOf(Scalar scalar) =>
        UnicodeText.IsIntact(scalar.Value) ? scalar.Value : throw At(scalar.Start).Error(UnicodeText.Problem);

    private void Count(Place place, Size more)
    {
        size = new Size(size.Values + more.Values, size.Characters + more.Characters);
        if (size.Values > Limits.Values || size.Characters > Limits.Characters)
            throw place.Error(
                $"the files have more than {Limits.Values:N0} values or {Limits.Characters:N0} characters, "
                    + $"with what their aliases stand for"
            );
    }

    private readonly record struct Size(long Values, long Characters);
}
