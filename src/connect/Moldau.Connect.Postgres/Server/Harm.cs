namespace Moldau.Connect.Postgres;

/// <summary>Decides whether PostgreSQL refuses the application's updates and deletes of a table while a publication has it.</summary>
/// <param name="Publication">The quoted name of the publication.</param>
/// <param name="Sent">The operations that it sends.</param>
/// <param name="SendsGenerated">Whether it sends stored generated columns.</param>
internal sealed record Harm(string Publication, Operations Sent, bool SendsGenerated, int MajorVersion)
{
    /// <summary>Returns the generated columns within a replica identity of a table.</summary>
    public static Generated GeneratedIn(Table store, ReplicaIdentity identity) =>
        identity.Kind == IdentityKind.Full ? store.GeneratedColumns : store.GeneratedInIndex;

    /// <summary>Returns the cause and its remedy as sentences, or null if updates and deletes work.</summary>
    public string? To(Table store, ReplicaIdentity identity)
    {
        if (!store.IsLogged || (Sent & (Operations.Update | Operations.Delete)) == Operations.None)
            return null;
        if (!Identifies(store, identity))
            return $"{store} has no replica identity. Add a primary key, or run ALTER TABLE {store.Quoted} REPLICA IDENTITY FULL.";
        if (MajorVersion < 18)
            return null;
        return GeneratedIn(store, identity) switch
        {
            Generated.Virtual => $"The replica identity of {store} has a virtual generated column, which PostgreSQL cannot publish. "
                + $"Give it a primary key without that column, and run ALTER TABLE {store.Quoted} REPLICA IDENTITY DEFAULT.",
            Generated.Stored when !SendsGenerated => $"The replica identity of {store} has a generated column that is not published. "
                + $"Run ALTER PUBLICATION {Publication} SET (publish_generated_columns = stored).",
            _ => null,
        };
    }

    private static bool Identifies(Table store, ReplicaIdentity identity)
    {
        if (identity == store.Identity)
            return store.HasIdentity;
        return identity.Kind == IdentityKind.Default ? store.HasPrimaryIdentity : identity.Kind != IdentityKind.Nothing;
    }
}
