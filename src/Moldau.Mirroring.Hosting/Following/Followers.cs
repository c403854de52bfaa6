using Moldau.Mirroring.Hosting.Following.Acls;
using Moldau.Mirroring.Hosting.Following.Offsets;
using Moldau.Mirroring.Hosting.Following.Schemas;

namespace Moldau.Mirroring.Hosting.Following;

/// <summary>Lists what follows besides topics and their records.</summary>
internal static class Followers
{
    /// <summary>Returns the followers that a definition asks for, in the order of their passes.</summary>
    public static IEnumerable<IFollower> Of(MirrorDefinition definition)
    {
        NamePatterns groups = MirrorDefinition.SelectingGroups(definition.Groups);
        if (definition.Acls)
            yield return new AclFollower(groups);
        if (definition.Schemas is { } schemas)
            yield return new SchemaFollower(schemas);
        // Last, so that a promotion has the latest offsets. Also without groups to copy, since it waits for the source's consumers.
        yield return new OffsetFollower(groups);
    }
}
