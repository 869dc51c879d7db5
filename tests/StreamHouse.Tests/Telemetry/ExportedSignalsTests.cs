using StreamHouse.Server.Telemetry;

namespace StreamHouse.Tests.Telemetry;

public sealed class ExportedSignalsTests
{
    [Theory]
    [InlineData("SERVICE_NAME=a", "", "")]
    [InlineData("EXPORTER_OTLP_ENDPOINT=http://a:4317", "traces, metrics, logs", "")]
    [InlineData("EXPORTER_OTLP_ENDPOINT=http://a:4317 LOGS_EXPORTER=none", "traces, metrics", "")]
    [InlineData("EXPORTER_OTLP_ENDPOINT=http://a:4317 SDK_DISABLED=True", "", "")]
    [InlineData("EXPORTER_OTLP_TRACES_ENDPOINT=http://a:4317", "traces", "")]
    [InlineData("METRICS_EXPORTER=otlp", "metrics", "")]
    [InlineData("EXPORTER_OTLP_ENDPOINT=collector:4317", "", "OTEL_EXPORTER_OTLP_ENDPOINT must be a URL such as http://collector:4317.")]
    [InlineData("TRACES_EXPORTER=zipkin", "", "OTEL_TRACES_EXPORTER must be otlp or none.")]
    [InlineData("LOGS_EXPORTER=otlp EXPORTER_OTLP_PROTOCOL=http", "", "OTEL_EXPORTER_OTLP_PROTOCOL must be grpc or http/protobuf.")]
    public void Standard_variables_choose_the_signals(string variables, string expected, string problem)
    {
        Dictionary<string, string> environment = variables.Split(' ').Select(v => v.Split('=')).ToDictionary(v => $"OTEL_{v[0]}", v => v[1]);

        var signals = ExportedSignals.Read(name => environment.GetValueOrDefault(name));

        (signals.ToString(), string.Concat(signals.Problems)).ShouldBe((expected, problem));
    }
}
