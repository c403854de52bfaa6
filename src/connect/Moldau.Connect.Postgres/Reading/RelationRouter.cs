namespace Moldau.Connect.Postgres;

/// <summary>Finds the target, the layout and the key of each table in the stream.</summary>
internal sealed class RelationRouter(Settings settings, Catalog catalog, LayoutRules rules, TableWatch watch)
{
    /// <summary>Returns whether the target of a table still holds.</summary>
    public bool IsRouted(StreamedTable table) => table.RoutedBy == watch.Survey;

    /// <summary>Finds the target of a table, and describes it if that is another one than before.</summary>
    /// <param name="commitLsn">The commit of the transaction that has a change of it.</param>
    public async Task RouteAsync(StreamedTable table, long commitLsn, CancellationToken cancellation)
    {
        Target? target = await watch.RouteAsync(table.Relation, commitLsn, isFirst: table.RoutedBy is null, cancellation);
        table.RoutedBy = watch.Survey;
        if (target is null)
        {
            table.Target = null;
            table.Layout = null;
            return;
        }
        table.IsFullExpected = watch.Survey.Find(target.Oid) is { IsPartitioned: true, Identity.Kind: IdentityKind.Full };
        if (target.IsSameAs(table.Target))
            return;
        table.Target = target;
        table.AwaitsFirstChange = true;
        await DescribeAsync(table, cancellation);
    }

    /// <summary>Describes a table again, because a row has a label that its enum did not have.</summary>
    public async Task LearnLabelsAsync(StreamedTable table, CancellationToken cancellation)
    {
        catalog.ForgetTypes();
        await DescribeAsync(table, cancellation);
        // The label may have been renamed since, so that the catalog does not have it either.
        table.Layout!.MeetsNewLabel(table.Cells);
    }

    // Columns keep their order. One that was dropped since moves the later ones to the front, so a place can be ambiguous.
    private static string? FormerName(Column now, IReadOnlyList<Column> present, List<Column> sent)
    {
        if (sent.Exists(column => column.Name == now.Name))
            return now.Name;
        int presentBefore = present.Count(column => column.Number < now.Number && column.Generated == Generated.None);
        Column[] candidates = [.. sent.Take(now.Number).Skip(presentBefore).Where(static column => column.Number == 0)];
        return candidates is [var only] ? only.Name : null;
    }

    private async Task DescribeAsync(StreamedTable table, CancellationToken cancellation)
    {
        Target target = table.Target!;
        List<Column> present = await catalog.ColumnsAsync(target.Oid, cancellation);
        List<Column> sent = await catalog.ColumnsAsync(table.Relation, present, cancellation);
        string[] key = await FindKeyAsync(table.Relation, target, present, sent, cancellation);
        TableLayout layout = new(rules, target, sent, key, watch.Guards.Check(target, present, sent));
        string[] identity = table.Relation.IdentityColumns;
        table.Layout = layout;
        table.KeyOutsideIdentity = identity.Length == 0 ? null : layout.RecordKey.Except(identity).FirstOrDefault();
        table.ReselectedCells = Reselection.CellsOf(layout, settings.Reselect);
    }

    // The catalog may be newer than the change, so the key is the one of the change's time.
    private async Task<string[]> FindKeyAsync(
        Relation relation,
        Target target,
        List<Column> present,
        List<Column> sent,
        CancellationToken cancellation
    )
    {
        string[] key = (await catalog.KeyAsync(target.Oid, cancellation)).Columns;
        string[] identity = relation.IdentityColumns;
        if (relation.Identity == IdentityKind.Default && identity.Length > 0 && relation.Oid == target.Oid)
            return key.ToHashSet().SetEquals(identity) ? key : identity;
        string?[] former =
        [
            .. key.Select(name => present.Find(column => column.Name == name) is { } now ? FormerName(now, present, sent) : null),
        ];
        TableRecord? record = watch.States.Find(target.FullName);
        if (key.Length > 0 && !former.Contains(null))
        {
            if (identity.Length == 0 && record?.Key?.SequenceEqual(former) != true)
                watch.States.Update(target.FullName, each => each with { Key = former! });
            return former!;
        }
        if (identity.Length > 0)
            return identity;
        bool hadKey = key.Length > 0 || present.Count == 0;
        if (hadKey && record?.Key is [_, ..] recorded && recorded.All(name => sent.Exists(column => column.Name == name)))
            return recorded;
        if (key.Length > 0)
            watch.States.MarkGap(target.FullName, "Some changes have no key, because the table did not have its present key then.");
        return [];
    }
}
