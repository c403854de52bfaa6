using Moldau.Schemas;

namespace Moldau.Registry.State;

/// <summary>Represents a version that a schema uses, with the name by which it does.</summary>
internal readonly record struct UsedVersion(string Name, SchemaEntry Entry);

/// <summary>Collects the schemas that a schema uses, directly or not.</summary>
/// <param name="state">The registry.</param>
/// <param name="budget">The work that the request may do.</param>
/// <param name="isNew">Whether the schema is new, which may use no deleted versions.</param>
internal sealed class ReferenceResolver(RegistryState state, WorkBudget budget, bool isNew)
{
    public const int CountMax = 10_000,
        CharactersMax = 8_000_000;

    // A look-up takes as long as parsing so many characters.
    private const int LookupWork = 4;

    /// <summary>Returns the schemas, each after those that it uses itself.</summary>
    /// <exception cref="SchemaException">One of them does not exist, or they are too many or too large.</exception>
    public List<UsedVersion> Resolve(SubjectName subject, SchemaContent content)
    {
        List<UsedVersion> found = [];
        HashSet<string> names = new(StringComparer.Ordinal);
        long characters = content.Text.Length;
        // Not by recursion: a chain of references can be longer than a stack allows.
        Stack<(UsedVersion User, int Next)> open = new([(new UsedVersion("", new SchemaEntry(subject, 0, 0, content, false)), 0)]);
        while (open.TryPop(out (UsedVersion User, int Next) top))
        {
            IReadOnlyList<SchemaReference> references = top.User.Entry.Content.References;
            if (top.Next == references.Count)
            {
                if (open.Count > 0)
                    found.Add(top.User);
                continue;
            }

            open.Push((top.User, top.Next + 1));
            SchemaReference reference = references[top.Next];
            SchemaEntry entry = Find(top.User.Entry.Subject, reference);
            // Several schemas can use the same one; the first reference with a name counts.
            if (!names.Add(reference.Name))
                continue;
            if (names.Count > CountMax)
                throw new SchemaException($"the schema uses more than {CountMax} others");
            if ((characters += entry.Content.Text.Length) > CharactersMax)
                throw new SchemaException($"the schema has more than {CharactersMax} characters together with those that it uses");
            open.Push((new UsedVersion(reference.Name, entry), 0));
        }

        return found;
    }

    private SchemaEntry Find(SubjectName user, SchemaReference reference)
    {
        SubjectName target = user.Find(reference.Subject);
        bool isLatest = reference.Version == -1;
        budget.Spend(
            LookupWork + ((reference.Name.Length + reference.Subject.Length) / 32) + (isLatest ? state.VersionsOf(target).Count : 0)
        );
        SchemaEntry? entry = isLatest ? state.LatestOf(target) : state.Find(target, reference.Version);
        return entry is null || (isNew && entry.IsDeleted)
            ? throw new SchemaException($"No schema reference found for subject \"{target}\" and version {reference.Version}")
            : entry;
    }
}
