using System.Collections.Immutable;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Metadata.Image;

/// <summary>Represents the access control entries (KIP-140, KIP-290). Immutable.</summary>
public sealed record AclsImage
{
    /// <summary>An image without entries.</summary>
    public static readonly AclsImage Empty = new();

    /// <summary>Gets the entries by id.</summary>
    public ImmutableSortedDictionary<Uuid, Acl> Entries { get; init; } = ImmutableSortedDictionary<Uuid, Acl>.Empty;

    /// <summary>Gets the entries without their ids, so that the controller recognizes one that exists.</summary>
    public ImmutableHashSet<Acl> Known { get; init; } = [];

    internal AclsImage Replay(AccessControlEntryRecord r)
    {
        var acl = new Acl(
            (ResourceType)r.ResourceType,
            r.ResourceName,
            (PatternType)r.PatternType,
            r.Principal,
            r.Host,
            (AclOperation)r.Operation,
            (AclPermission)r.PermissionType
        );
        ImmutableHashSet<Acl> others = Entries.TryGetValue(r.Id, out Acl? replaced) ? Known.Remove(replaced) : Known;
        return new AclsImage { Entries = Entries.SetItem(r.Id, acl), Known = others.Add(acl) };
    }

    internal AclsImage Replay(RemoveAccessControlEntryRecord record)
    {
        if (!Entries.TryGetValue(record.Id, out Acl? removed))
            throw new MetadataReplayException($"RemoveAccessControlEntryRecord for id {record.Id}, which does not exist");
        return new AclsImage { Entries = Entries.Remove(record.Id), Known = Known.Remove(removed) };
    }
}

/// <summary>Represents the access control entries that a change of the metadata has removed and added.</summary>
public sealed record AclsDelta(IReadOnlyList<Acl> Removed, IReadOnlyList<Acl> Added);
