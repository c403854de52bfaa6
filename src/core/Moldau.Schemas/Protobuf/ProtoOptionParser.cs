using System.Text;

namespace Moldau.Schemas.Protobuf;

/// <summary>Reads options and their values.</summary>
internal sealed class ProtoOptionParser(ProtoTokenizer tokens)
{
    private int depth;

    /// <summary>Reads an option after its keyword.</summary>
    public ProtoOption ReadStatement()
    {
        ProtoOption option = ReadOption();
        tokens.Expect(";");
        return option;
    }

    /// <summary>Reads options in brackets, if there are any.</summary>
    public List<ProtoOption> ReadList()
    {
        List<ProtoOption> options = [];
        if (!tokens.TryTake("["))
            return options;
        do options.Add(ReadOption());
        while (tokens.TryTake(","));
        tokens.Expect("]");
        return options;
    }

    private ProtoOption ReadOption()
    {
        SchemaLimits.CheckStack();
        bool isExtension = tokens.TryTake("(");
        string name = isExtension ? tokens.NextName() : tokens.Next();
        if (isExtension)
            tokens.Expect(")");
        // (option).part.name and option.part: the tokenizer takes names with dots for one word.
        if (!isExtension && name.IndexOf('.', StringComparison.Ordinal) is > 0 and var dot)
            return new ProtoOption(name[..dot], false, ReadPart(name[(dot + 1)..]));
        if (tokens.Token.StartsWith('.'))
            return new ProtoOption(name, isExtension, ReadPart(tokens.Next()[1..]));
        tokens.Expect("=");
        return new ProtoOption(name, isExtension, ReadValue());
    }

    private ProtoValue ReadPart(string name)
    {
        if (++depth > SchemaLimits.ProtoDepthMax)
            throw tokens.Error($"the name of an option has more than {SchemaLimits.ProtoDepthMax} parts");
        ProtoValue value = ReadAnyPart(name);
        depth--;
        return value;
    }

    private ProtoValue ReadAnyPart(string name)
    {
        if (name.Length == 0)
            return new ProtoValue(ProtoValueKind.Part) { Part = ReadOption() };
        int dot = name.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0)
            return new ProtoValue(ProtoValueKind.Part) { Part = new ProtoOption(name[..dot], false, ReadPart(name[(dot + 1)..])) };
        if (tokens.Token.StartsWith('.'))
            return new ProtoValue(ProtoValueKind.Part) { Part = new ProtoOption(name, false, ReadPart(tokens.Next()[1..])) };
        tokens.Expect("=");
        return new ProtoValue(ProtoValueKind.Part) { Part = new ProtoOption(name, false, ReadValue()) };
    }

    private ProtoValue ReadValue()
    {
        if (++depth > SchemaLimits.ProtoDepthMax)
            throw tokens.Error($"the value of an option is nested more than {SchemaLimits.ProtoDepthMax} levels deep");
        ProtoValue value = ReadAnyValue();
        depth--;
        return value;
    }

    private ProtoValue ReadAnyValue()
    {
        if (tokens.IsString)
            return new ProtoValue(ProtoValueKind.Text, tokens.NextText());
        if (tokens.TryTake("{"))
            return ReadMap("}");
        if (tokens.TryTake("<"))
            return ReadMap(">");
        if (tokens.TryTake("["))
            return ReadItems();
        string sign = tokens.TryTake("-") ? "-" : "";
        if (tokens.IsEnd || !(char.IsAsciiLetterOrDigit(tokens.Token[0]) || tokens.Token[0] is '.' or '_'))
            throw tokens.Error($"expected the value of an option instead of {tokens.Describe()}");
        string word = tokens.Next();
        bool isNumber = char.IsAsciiDigit(word[0]) || word[0] == '.' || sign.Length > 0;
        return new ProtoValue(isNumber ? ProtoValueKind.Number : ProtoValueKind.Word, sign + word);
    }

    private ProtoValue ReadItems()
    {
        ProtoValue list = new(ProtoValueKind.List);
        while (!tokens.TryTake("]"))
        {
            list.Items.Add(ReadValue());
            if (!tokens.TryTake(",") && tokens.Token != "]")
                throw tokens.Error($"expected ',' or ']' instead of {tokens.Describe()}");
        }

        return list;
    }

    private ProtoValue ReadMap(string end)
    {
        List<(string Key, ProtoValue Value)> entries = [];
        while (!tokens.TryTake(end))
        {
            string key = tokens.TryTake("[") ? ReadBrackets() : tokens.Next();
            if (!tokens.TryTake(":") && tokens.Token is not ("{" or "<" or "["))
                throw tokens.Error($"expected ':' instead of {tokens.Describe()}");
            entries.Add((key, ReadValue()));
            if (!tokens.TryTake(","))
                tokens.TryTake(";");
        }

        // A name that occurs several times has a list of values.
        return new ProtoValue(ProtoValueKind.Map)
        {
            Entries =
            [
                .. entries
                    .GroupBy(static entry => entry.Key, static entry => entry.Value)
                    .Select(static same => KeyValuePair.Create(same.Key, same.Count() == 1 ? same.First() : ProtoValue.Concat(same))),
            ],
        };
    }

    // The name of an extension, or the address of the type in an Any.
    private string ReadBrackets()
    {
        StringBuilder key = new($"[{tokens.NextName()}");
        while (tokens.TryTake("/"))
            key.Append('/').Append(tokens.NextName());
        tokens.Expect("]");
        return key.Append(']').ToString();
    }
}
