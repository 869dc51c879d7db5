using StreamHouse.Client.Handlers;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Handlers;

public sealed class AheadWindowTests
{
    private const int Slots = 8;

    private readonly AheadWindow _window = new(Slots);

    [Theory]
    [InlineData(0, AheadWindow.SizeMax)]
    [InlineData(10, 2 * Slots)]
    [InlineData(30, 0)]
    public void Window_grows_to_what_the_handlers_finish_soon(int handlerMs, int size)
    {
        _window.Handled(TimeSpan.FromMilliseconds(handlerMs));
        _window.Size.ShouldBe(0);

        Fill();

        _window.Size.ShouldBe(size);
    }

    [Fact]
    public void Handler_that_becomes_slow_closes_the_window()
    {
        _window.Handled(TimeSpan.Zero);
        Fill();

        _window.Handled(TimeSpan.FromSeconds(1));

        _window.Size.ShouldBe(0);
    }

    [Fact]
    public void Worker_that_has_emptied_the_queue_leaves_records_for_others()
    {
        _window.Handled(TimeSpan.Zero);
        Fill();

        Respond(records: Slots + 40);

        _window.Size.ShouldBe(20);
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 2)]
    public void Older_server_or_a_low_limit_of_deliveries_closes_the_window(bool givesBack, int deliveriesMax)
    {
        _window.Handled(TimeSpan.Zero);
        Fill();

        Respond(Slots + _window.Size, givesBack, deliveriesMax);

        _window.Size.ShouldBe(0);
    }

    private void Fill()
    {
        for (int call = 0; call < 10; call++)
        {
            Respond(Slots + _window.Size);
        }
    }

    private void Respond(int records, bool givesBack = true, int deliveriesMax = 5)
    {
        ReceiveResponse response = new() { GivesBack = givesBack, DeliveriesMax = deliveriesMax };
        response.Records.Add(Enumerable.Repeat(new ReceiveResponse.Types.Entry(), records));
        _window.Follow(response, Slots, _window.Size, mayGrow: true);
    }
}
