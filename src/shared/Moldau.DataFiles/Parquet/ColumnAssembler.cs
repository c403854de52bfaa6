using Moldau.DataFiles.Columns;

namespace Moldau.DataFiles.Parquet;

/// <summary>Turns the leaves of a row group back into columns: the reverse of shredding.</summary>
internal sealed class ColumnAssembler(IcebergType schema)
{
    private readonly HashSet<Column> built = [];

    public Column Root { get; } = new(new IcebergField(0, "", schema), new ColumnBudget());

    /// <summary>Adds a leaf. The first leaf below a struct, list or map builds it, and the others only count its values.</summary>
    public void Add(TableLeaf leaf, LeafValues source)
    {
        Column[] path = LeafValues.PathOf(Root, leaf);
        bool[] builds = Array.ConvertAll(path, built.Add);
        // The next slot of each column.
        int[] slots = new int[path.Length];
        for ((int entry, int value) = (0, 0); entry < source.Definitions.Count; entry++)
        {
            (int definition, int depth) = (source.Definitions[entry], 0);
            while (leaf.Steps[depth].Repetition < source.Repetitions[entry])
                depth++;
            for (; depth < path.Length; depth++)
            {
                bool isElement = depth > 0 && path[depth - 1].Kind != TypeKind.Struct;
                if (isElement && definition == leaf.Steps[depth - 1].Definition)
                    break;
                if (isElement && builds[depth - 1])
                    path[depth - 1].AddElement();
                int slot = slots[depth]++;
                if (definition < leaf.Steps[depth].Definition)
                    break;
                if (depth == path.Length - 1)
                    Set(path[depth], slot, source, source.Values[value++]);
                else if (builds[depth])
                    path[depth].Open(slot);
            }
        }
    }

    private static void Set(Column column, int slot, LeafValues source, long value)
    {
        if (column.HasBytes)
            column.Set(slot, source.BytesOf(value));
        else
            column.Set(slot, value);
    }
}
