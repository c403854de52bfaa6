namespace Moldau.Schemas.Protobuf;

/// <summary>Reads the text of .proto files: proto2, proto3 and editions.</summary>
internal sealed class ProtoParser
{
    private const int NumberMax = ProtoField.NumberMax;

    private readonly ProtoTokenizer tokens;
    private readonly ProtoOptionParser options;
    private readonly ProtoFile file = new();
    private int depth;

    private ProtoParser(string text)
    {
        tokens = new ProtoTokenizer(text);
        options = new ProtoOptionParser(tokens);
    }

    /// <exception cref="SchemaException">The text is invalid.</exception>
    public static ProtoFile Parse(string text)
    {
        ProtoParser parser = new(text);
        parser.tokens.Next();
        while (!parser.tokens.IsEnd)
            parser.ReadDeclaration();
        return parser.file;
    }

    private void ReadDeclaration()
    {
        string word = tokens.IsString ? "" : tokens.Next();
        if (TryReadType(word, file.Messages, file.Enums))
            return;
        switch (word)
        {
            case ";":
                break;
            case "syntax" or "edition":
                tokens.Expect("=");
                file.Syntax = tokens.NextText();
                tokens.Expect(";");
                break;
            case "package":
                file.Package = tokens.NextName();
                tokens.Expect(";");
                break;
            case "import":
                ReadImport();
                break;
            case "option":
                file.Options.Add(options.ReadStatement());
                break;
            case "extend":
                file.Extends.Add(ReadExtend());
                break;
            case "service":
                file.Services.Add(ReadService());
                break;
            default:
                throw tokens.Error($"expected a declaration such as 'message' instead of '{word}'");
        }
    }

    private void ReadImport()
    {
        List<string> imports =
            tokens.TryTake("public") ? file.PublicImports
            : tokens.TryTake("option") ? file.OptionImports
            : file.Imports;
        bool isWeak = tokens.TryTake("weak");
        imports.Add(tokens.NextText());
        if (isWeak)
            file.WeakImports.Add(imports[^1]);
        tokens.Expect(";");
    }

    /// <summary>Reads a message or an enum if a word begins one.</summary>
    private bool TryReadType(string word, List<ProtoMessage> messages, List<ProtoEnum> enums)
    {
        string? visibility = file.IsEdition && word is "export" or "local" && tokens.Token is "message" or "enum" ? word : null;
        switch (visibility is null ? word : tokens.Next())
        {
            case "message":
                messages.Add(new ProtoMessage(ReadName()) { Visibility = visibility });
                ReadBody(messages[^1]);
                return true;
            case "enum":
                enums.Add(ReadEnum(visibility));
                return true;
            default:
                return false;
        }
    }

    private void ReadBody(ProtoMessage message)
    {
        if (++depth > SchemaLimits.ProtoDepthMax)
            throw tokens.Error($"messages are nested more than {SchemaLimits.ProtoDepthMax} levels deep");
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (tokens.IsEnd)
                throw tokens.Error($"the message '{message.Name}' has no end");
            ReadMember(message);
        }

        depth--;
        if (message.AllFields.GroupBy(static field => field.Number).FirstOrDefault(static same => same.Count() > 1) is { } twice)
            throw tokens.Error($"the message '{message.Name}' has the number {twice.Key} twice");
    }

    private void ReadMember(ProtoMessage message)
    {
        string word = tokens.Next();
        // Fields can have types that are called like keywords.
        bool isName = tokens.Token.Length > 0 && (char.IsAsciiLetter(tokens.Token[0]) || tokens.Token[0] == '_');
        if (isName && TryReadType(word, message.Messages, message.Enums))
            return;
        switch (word)
        {
            case ";":
                break;
            case "extend":
                message.Extends.Add(ReadExtend());
                break;
            case "oneof" when isName:
                message.OneOfs.Add(ReadOneOf());
                break;
            case "option":
                message.Options.Add(options.ReadStatement());
                break;
            case "reserved":
                message.Reserved.Add(ReadRanges(NumberMax));
                break;
            case "extensions":
                message.Extensions.Add(ReadRanges(NumberMax));
                break;
            case "optional" or "required" or "repeated":
                message.Fields.Add(ReadField(word, tokens.Next()));
                break;
            default:
                message.Fields.Add(ReadField(null, word));
                break;
        }
    }

    private ProtoField ReadField(string? label, string first)
    {
        string type = tokens.ContinueName(first);
        if (type == "map" && tokens.TryTake("<"))
        {
            string key = tokens.Next();
            tokens.Expect(",");
            type = $"map<{key}, {tokens.NextName()}>";
            tokens.Expect(">");
        }

        SchemaLimits.CheckName(type);
        string name = ReadName();
        tokens.Expect("=");
        int number = ReadNumber();
        if (number is < 1 or > NumberMax or (>= 19_000 and <= 19_999))
            throw tokens.Error($"the field '{name}' has the number {number}; allowed are 1 to {NumberMax} without 19000 to 19999");
        List<ProtoOption> fieldOptions = options.ReadList();
        if (type != "group" || tokens.Token != "{")
        {
            tokens.Expect(";");
            return new ProtoField(label, type, name, number, fieldOptions);
        }

        ProtoMessage group = new(name);
        ReadBody(group);
        return new ProtoField(label, type, name, number, fieldOptions) { Group = group };
    }

    private ProtoOneOf ReadOneOf()
    {
        ProtoOneOf oneOf = new(ReadName());
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (tokens.TryTake("option"))
                oneOf.Options.Add(options.ReadStatement());
            else if (!tokens.TryTake(";"))
                oneOf.Fields.Add(ReadField(null, tokens.Next()));
        }

        return oneOf;
    }

    private ProtoEnum ReadEnum(string? visibility)
    {
        ProtoEnum choice = new(ReadName()) { Visibility = visibility };
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            string word = tokens.Next();
            if (word == "option" && tokens.Token != "=")
                choice.Options.Add(options.ReadStatement());
            else if (word == "reserved" && tokens.Token != "=")
                choice.Reserved.Add(ReadRanges(int.MaxValue));
            else if (word != ";")
            {
                CheckName(word);
                tokens.Expect("=");
                choice.Constants.Add(new ProtoConstant(word, ReadNumber(), options.ReadList()));
                tokens.Expect(";");
            }
        }

        return choice;
    }

    private ProtoExtend ReadExtend()
    {
        ProtoExtend extend = new(SchemaLimits.CheckName(tokens.NextName()), []);
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (tokens.TryTake(";"))
                continue;
            string word = tokens.Next();
            bool isLabel = word is "optional" or "required" or "repeated";
            extend.Fields.Add(ReadField(isLabel ? word : null, isLabel ? tokens.Next() : word));
        }

        return extend;
    }

    private ProtoService ReadService()
    {
        ProtoService service = new(ReadName());
        tokens.Expect("{");
        while (!tokens.TryTake("}"))
        {
            if (tokens.TryTake("option"))
                service.Options.Add(options.ReadStatement());
            else if (!tokens.TryTake(";"))
                service.Methods.Add(ReadMethod());
        }

        return service;
    }

    private ProtoMethod ReadMethod()
    {
        tokens.Expect("rpc");
        string name = ReadName();
        (string request, bool isRequestStream) = ReadMessageType();
        tokens.Expect("returns");
        (string response, bool isResponseStream) = ReadMessageType();
        ProtoMethod method = new(name, request, isRequestStream, response, isResponseStream);
        if (!tokens.TryTake("{"))
        {
            tokens.Expect(";");
            return method;
        }

        while (!tokens.TryTake("}"))
        {
            if (tokens.TryTake(";"))
                continue;
            tokens.Expect("option");
            method.Options.Add(options.ReadStatement());
        }

        return method;
    }

    private (string Type, bool IsStream) ReadMessageType()
    {
        tokens.Expect("(");
        string type = tokens.Next();
        bool isStream = type == "stream" && tokens.Token != ")";
        if (isStream)
            type = tokens.Next();
        type = tokens.ContinueName(type);
        tokens.Expect(")");
        return (type, isStream);
    }

    private ProtoRangeStatement ReadRanges(int max)
    {
        List<ProtoRange> items = [];
        do
        {
            if (tokens.IsString || !(char.IsAsciiDigit(tokens.Token.FirstOrDefault()) || tokens.Token == "-"))
            {
                items.Add(new ProtoRange(tokens.Next(), 0, 0));
                continue;
            }

            int first = ReadNumber();
            int last = first;
            if (tokens.TryTake("to"))
                last = tokens.TryTake("max") ? max : ReadNumber();
            items.Add(new ProtoRange(null, first, last));
        } while (tokens.TryTake(","));
        List<ProtoOption> rangeOptions = options.ReadList();
        tokens.Expect(";");
        return new ProtoRangeStatement(items, rangeOptions);
    }

    private string ReadName()
    {
        CheckName(tokens.Token);
        return SchemaLimits.CheckName(tokens.Next());
    }

    private void CheckName(string name)
    {
        if (tokens.IsString || !ProtoTokenizer.IsName(name))
            throw tokens.Error($"expected a name instead of '{name}'");
    }

    private int ReadNumber()
    {
        string text = (tokens.TryTake("-") ? "-" : "") + tokens.Next();
        return ProtoTokenizer.ParseInteger(text) is { } number && number >= int.MinValue && number <= int.MaxValue
            ? (int)number
            : throw tokens.Error($"expected an integer instead of '{text}'");
    }
}
