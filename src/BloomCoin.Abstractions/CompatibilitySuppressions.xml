<?xml version="1.0" encoding="utf-8"?>
<!-- Differences to the last release that break no program. Delete this file with the next release. -->
<Suppressions>
  <!-- Orleans generates this constructor from the members of the record, and only Orleans calls it, by reflection. -->
  <Suppression>
    <DiagnosticId>CP0002</DiagnosticId>
    <Target>M:OrleansCodeGen.BloomCoin.Abstractions.Codec_TransactionBatch.#ctor(Orleans.Serialization.Activators.IActivator{BloomCoin.Abstractions.TransactionBatch})</Target>
    <Left>lib/net10.0/BloomCoin.Abstractions.dll</Left>
    <Right>lib/net10.0/BloomCoin.Abstractions.dll</Right>
    <IsBaselineSuppression>true</IsBaselineSuppression>
  </Suppression>
</Suppressions>
