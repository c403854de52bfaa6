namespace Moldau.Simulation.Tests.Lies;

/// <summary>Looks for a seed with which a scenario notices a lie.</summary>
internal static class LieSearch
{
    private const int SearchedSeeds = 400;

    /// <summary>
    /// Plays the seed that is known to find a lie. If a change has given it another course, plays the seeds from 1 on and writes the one
    /// that finds it to the test's output, to be kept instead.
    /// </summary>
    public static (ulong Seed, Exception Failure) Find(Lie lie, ulong kept, Action<ulong, Lie> play)
    {
        (ulong Seed, Exception Failure)? found = Seeds.PlayUntilFailure(kept, 1, PlayWithLie);
        if (found is null)
        {
            found = Seeds.PlayUntilFailure(1, SearchedSeeds, PlayWithLie);
            TestContext.Current.TestOutputHelper?.WriteLine($"{lie.Name}: seed {kept} does not find it; seed {found?.Seed} does");
        }

        Assert.NotNull(found);
        Assert.IsType<SimulationException>(found.Value.Failure);
        // The scenario fails because of the lie only.
        play(found.Value.Seed, Lie.None);
        return found.Value;

        void PlayWithLie(ulong seed)
        {
            try
            {
                play(seed, lie);
            }
            catch (SimulationException other) when (!other.Message.Contains(lie.Finding, StringComparison.Ordinal))
            {
                // Another check was faster.
            }
        }
    }
}
