using Moldau.Load.Compare;
using Moldau.Load.Compare.Brokers;
using Moldau.Load.Compare.Cells;
using Moldau.Load.Startup;

namespace Moldau.Load.Tests;

public sealed class CellCatalogTests
{
    [Fact]
    public void An_unknown_cell_is_refused_with_a_list_of_all_cells()
    {
        var refused = Assert.Throws<LoadUsageException>(() => CellCatalog.Chosen(["produce-enormous"], Driver.Both));

        Assert.Contains("produce-big-1-all", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_exact_name_selects_one_cell() =>
        Assert.Equal(["one-record-1"], CellCatalog.Chosen(["one-record-1"], Driver.Both).Select(cell => cell.Name));

    [Fact]
    public void A_prefix_selects_all_matching_cells() =>
        Assert.Equal(
            ["end-to-end-1k", "end-to-end-10k", "end-to-end-50k"],
            CellCatalog.Chosen(["end-to-end"], Driver.Both).Select(cell => cell.Name)
        );

    [Fact]
    public void The_long_cells_run_only_when_they_are_named()
    {
        string[] chosen = [.. CellCatalog.Chosen([], Driver.Both).Select(cell => cell.Name)];

        Assert.DoesNotContain("soak", chosen);
        Assert.DoesNotContain("recovery-1000", chosen);
        Assert.Contains("produce-small", chosen);
        Assert.Equal("soak", Assert.Single(CellCatalog.Chosen(["soak"], Driver.Both)).Name);
    }

    [Theory]
    [InlineData("console")]
    [InlineData("console-pages")]
    [InlineData("partitions-100k")]
    public void Cells_of_Moldau_alone_are_measured_only_when_named_and_without_the_peer(string name)
    {
        Cell cell = Assert.Single(CellCatalog.Chosen([name], Driver.Wire));

        Assert.False(cell.IsDefault);
        Assert.False(cell.NeedsPeer);
    }

    [Fact]
    public void The_headline_has_every_cell_that_its_figures_are_compared_with()
    {
        IReadOnlyList<Cell> headline = CellCatalog.Chosen([CellCatalog.Headline], Driver.Both);

        Assert.Subset(
            headline.Select(cell => cell.Name).ToHashSet(),
            headline.SelectMany(cell => cell.Figures).Select(each => (each.Against ?? each.AgainstOurs)?.Cell).OfType<string>().ToHashSet()
        );
    }

    [Theory]
    [InlineData(CellCatalog.Headline, "width", "cluster-idle-partitions", "one-core-wide-full", "one-core-consume-big")]
    [InlineData(CellCatalog.Features, "produce-gzip", "compaction-lz4", "metadata-1000", "offset-commit-1")]
    public void A_preset_chooses_its_cells(string preset, params string[] some) =>
        Assert.Superset(some.ToHashSet(), CellCatalog.Chosen([preset], Driver.Both).Select(cell => cell.Name).ToHashSet());

    [Fact]
    public void Cells_on_one_core_share_a_broker_and_that_of_production_width_shares_none()
    {
        ILookup<BrokerKind, string> byKind = CellCatalog.All.OfType<ServedCell>().ToLookup(cell => cell.Kind, cell => cell.Name);

        Assert.Equal(
            CellCatalog.Chosen(["one-core"], Driver.Both).Select(cell => cell.Name),
            Assert.Single(byKind, kind => kind.Key.IsOnOneCore)
        );
        Assert.Equal(["width"], Assert.Single(byKind, kind => kind.Contains("width")));
    }

    [Fact]
    public void A_driver_chooses_its_own_cells()
    {
        Assert.All(CellCatalog.Chosen([], Driver.Stock), cell => Assert.True(cell.HasStockClients));
        Assert.All(CellCatalog.Chosen([], Driver.Wire), cell => Assert.False(cell.HasStockClients));
    }

    [Fact]
    public void Cell_names_are_unique_and_references_to_cells_exist()
    {
        Assert.Equal(CellCatalog.All.Count, CellCatalog.All.Select(cell => cell.Name).Distinct().Count());
        foreach (Cell cell in CellCatalog.All)
        {
            foreach (
                (string other, string figure) in cell.Figures.Select(each => each.Against ?? each.AgainstOurs).OfType<(string, string)>()
            )
                Assert.Contains(figure, CellCatalog.All.Single(each => each.Name == other).Figures.Select(each => each.Name));
        }
    }
}
