using Moldau.Load.Compare.Cells;

namespace Moldau.Load.Tests;

public sealed class ConsoleSearchTests
{
    [Theory]
    [InlineData("<form>", 0)]
    [InlineData("<p>Searched 4,000 of 9,700,000 offsets.</p><p>Searched 1,212,000 of 9,700,000 offsets.</p>", 1_212_000)]
    [InlineData("<p>Searched 4,000 of 9,700,000 offsets.</p><p>Searched 12,0", 4000)]
    public void The_progress_is_that_of_the_last_complete_line(string page, long offsets) =>
        Assert.Equal(offsets, ConsoleSearch.ProgressIn(page));
}
