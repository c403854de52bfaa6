namespace Moldau.Schemas.Protobuf;

/// <summary>Collects the files that a file imports, directly or not.</summary>
internal static class ProtoImports
{
    /// <summary>Returns the imported files, and the names of the imports that are neither referenced nor built in.</summary>
    public static (List<ProtoFile> Found, List<string> Unknown) Collect(ProtoFile file, IReadOnlyList<ReferencedSchema> references)
    {
        Dictionary<string, ProtoFile> known = new(StringComparer.Ordinal);
        foreach (ReferencedSchema reference in references)
            known[reference.Name] = ProtoText.Read(reference.Text);
        // Generated code knows nothing of files that only declare options, so that its clients cannot name them as references.
        IEnumerable<string> optional = file.OptionImports.Where(static name => ProtoKnownFiles.Find(name) is not null);
        List<ProtoFile> found = [];
        List<string> unknown = [];
        HashSet<string> visited = new(StringComparer.Ordinal);
        Queue<string> open = new(file.Imports.Concat(file.PublicImports).Concat(known.Keys).Concat(optional));
        while (open.TryDequeue(out string? name))
        {
            if (!visited.Add(name))
                continue;
            if ((known.GetValueOrDefault(name) ?? ProtoKnownFiles.Find(name)) is not { } import)
            {
                unknown.Add(name);
                continue;
            }

            found.Add(import);
            foreach (string next in import.Imports.Concat(import.PublicImports))
                open.Enqueue(next);
        }

        return (found, unknown);
    }
}
