namespace Moldau.Schemas.Protobuf;

/// <summary>Finds types and extensions by name, in a file and those that it imports.</summary>
internal sealed class ProtoTypeTable
{
    private readonly Node root = new(null);

    // Packages and types by their full names.
    private readonly Dictionary<string, Node> scopes = new(StringComparer.Ordinal);
    private readonly Dictionary<(string Type, int Number), ProtoMember> extensions = [];
    private readonly List<(ProtoExtend Extend, string Scope)> extends = [];
    private readonly SchemaBudget names = SchemaBudget.ForNames();

    /// <exception cref="SchemaException">A type is defined twice, or names are too long.</exception>
    public ProtoTypeTable(ProtoFile file, IEnumerable<ProtoFile> imports)
    {
        Package = file.Package ?? "";
        Syntax = file.Syntax;
        foreach (ProtoFile import in imports)
            Add(import, isImported: true);
        Add(file, isImported: false);
        foreach ((ProtoExtend extend, string scope) in extends)
            AddExtensions(extend, scope);
    }

    /// <summary>Gets the package of the file; empty if it has none.</summary>
    public string Package { get; }

    /// <summary>Gets the syntax of the file.</summary>
    public string? Syntax { get; }

    /// <summary>Gets the imports whose declarations are missing, because they are neither referenced nor built in.</summary>
    public IReadOnlyList<string> UnknownImports { get; init; } = [];

    /// <summary>Returns the error for a name that stands for no type.</summary>
    public SchemaException NotDefined(string type, string scope)
    {
        const int NamedMax = 5;
        string listed = string.Join("', '", UnknownImports.Take(NamedMax));
        return new SchemaException(
            $"the type '{type}' in '{scope}' is not defined"
                + UnknownImports.Count switch
                {
                    0 => ": define it, or import the file that does",
                    1 => $", and the import '{listed}' is unknown: register its schema, and add it to the references with this name",
                    _ =>
                        $", and imports are unknown ('{listed}'): register the one that defines it, and add it to the references with its name",
                }
        );
    }

    /// <summary>Returns a type by its full name, without a dot in front; null if there is none.</summary>
    public ProtoType? Get(string fullName) => scopes.GetValueOrDefault(fullName)?.Type;

    /// <summary>Returns the type that a name stands for within a message; null if there is none.</summary>
    /// <param name="name">The name. One with a dot in front is a full name.</param>
    /// <param name="scope">The full name of the message, or the package.</param>
    public ProtoType? Find(string name, string scope) => IsScalar(name) ? null : Find(name, scope, static node => node.Type);

    /// <summary>Returns the extension that a name stands for; null if there is none.</summary>
    public ProtoMember? FindExtension(string name, string scope) => Find(name, scope, static node => node.Extension);

    /// <summary>Returns the extension of a message with a number; null if there is none.</summary>
    public ProtoMember? FindExtension(ProtoType type, int number) => extensions.GetValueOrDefault((type.FullName, number));

    /// <summary>Returns the field that a key in the value of an option stands for: a name, or that of an extension in brackets.</summary>
    public ProtoMember? FindKey(ProtoType? type, string key) =>
        key is ['[', .. var name, ']'] ? FindExtension(name, type?.FullName ?? "") ?? FindExtension(name, Package) : type?.FindField(key);

    /// <summary>
    /// Returns the full name of an extension, with a dot in front only if protoc would take its first part for something nearer.
    /// </summary>
    public string NameOf(ProtoMember extension, string scope)
    {
        string name = extension.FullName;
        string first = name.Split('.', 2)[0];
        for (Node node = NodeOf(scope); node.Parent is not null; node = node.Parent)
        {
            if (node.Find(first) is not null || (first == name && node.Type?.FindField(name) is not null))
                return "." + name;
        }

        return name;
    }

    public static bool IsScalar(string type) =>
        type
            is "int32"
                or "int64"
                or "uint32"
                or "uint64"
                or "sint32"
                or "sint64"
                or "fixed32"
                or "fixed64"
                or "sfixed32"
                or "sfixed64"
                or "bool"
                or "string"
                or "bytes"
                or "float"
                or "double";

    /// <summary>Returns the types of the keys and the values of a map.</summary>
    public static bool TryGetMap(string type, out string key, out string value)
    {
        string[] parts = type.StartsWith("map<", StringComparison.Ordinal) && type.EndsWith('>') ? type[4..^1].Split(", ") : [];
        (key, value) = parts.Length == 2 ? (parts[0], parts[1]) : ("", "");
        return parts.Length == 2;
    }

    public static string Join(string scope, string name) => scope.Length == 0 ? name : $"{scope}.{name}";

    // From the innermost scope outwards.
    private T? Find<T>(string name, string scope, Func<Node, T?> select)
        where T : class
    {
        for (Node? node = name.StartsWith('.') ? root : NodeOf(scope); node is not null; node = node.Parent)
        {
            if (node.Find(name.AsSpan(name.StartsWith('.') ? 1 : 0)) is { } found && select(found) is { } result)
                return result;
        }

        return null;
    }

    // The entry of a map is not in the table. Its fields see what the message around it sees.
    private Node NodeOf(string scope) =>
        scopes.GetValueOrDefault(scope) ?? scopes.GetValueOrDefault(scope[..Math.Max(0, scope.LastIndexOf('.'))]) ?? root;

    private void Add(ProtoFile file, bool isImported)
    {
        string package = SchemaLimits.CheckName(file.Package ?? "");
        string[] parts = package.Length == 0 ? [] : package.Split('.');
        if (parts.Length > SchemaLimits.PackagePartsMax)
            throw new SchemaException($"the package has more than {SchemaLimits.PackagePartsMax} parts");
        scopes[package] = parts.Aggregate(root, static (node, part) => node.Add(part));
        AddTypes(file.Messages.Concat(file.Groups), file.Enums, package, package, isImported);
        extends.AddRange(file.Extends.Select(extend => (extend, package)));
    }

    private void AddTypes(IEnumerable<ProtoMessage> messages, List<ProtoEnum> enums, string scope, string package, bool isImported)
    {
        foreach (ProtoMessage message in messages)
        {
            string name = Join(scope, message.Name);
            Add(
                scope,
                message.Name,
                new ProtoType(this, name)
                {
                    Package = package,
                    IsImported = isImported,
                    Message = message,
                }
            );
            AddTypes(message.Messages.Concat(message.Groups), message.Enums, name, package, isImported);
            extends.AddRange(message.Extends.Select(extend => (extend, name)));
        }

        foreach (ProtoEnum choice in enums)
            Add(
                scope,
                choice.Name,
                new ProtoType(this, Join(scope, choice.Name))
                {
                    Package = package,
                    IsImported = isImported,
                    Enum = choice,
                }
            );
    }

    private void Add(string scope, string name, ProtoType type)
    {
        names.Spend(SchemaLimits.CheckName(type.FullName).Length);
        Node node = scopes[type.FullName] = scopes[scope].Add(name);
        if (!type.IsImported && node.Type is { IsImported: false })
            throw new SchemaException($"the type '{type.FullName}' is defined twice");
        node.Type = type;
    }

    private void AddExtensions(ProtoExtend extend, string scope)
    {
        ProtoType? extended = Find(extend.Type, scope);
        foreach (ProtoField field in extend.Fields)
        {
            ProtoMember member = new(this, field, scope);
            names.Spend(SchemaLimits.CheckName(member.FullName).Length);
            scopes[scope].Add(field.WireName).Extension = member;
            if (extended is not null)
                extensions[(extended.FullName, field.Number)] = member;
        }
    }

    /// <summary>Represents a part of a full name. A search in this tree builds no names, however long the package is.</summary>
    private sealed class Node(Node? parent)
    {
        private Dictionary<string, Node>? children;

        public Node? Parent => parent;
        public ProtoType? Type { get; set; }
        public ProtoMember? Extension { get; set; }

        public Node Add(string name)
        {
            children ??= new Dictionary<string, Node>(StringComparer.Ordinal);
            return children.TryGetValue(name, out Node? child) ? child : children[name] = new Node(this);
        }

        public Node? Find(ReadOnlySpan<char> path)
        {
            Node? node = this;
            foreach (Range part in path.Split('.'))
            {
                if (node.children is null || !node.children.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(path[part], out node))
                    return null;
            }

            return node;
        }
    }
}
