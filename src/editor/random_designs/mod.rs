//! Property tests of random architectures, drawn from the palette with random settings and faults.
//!
//! A failure prints its seed and its document.

mod databases;
pub(crate) mod design;
pub(crate) mod faults;
pub(crate) mod parts;
mod requests;
mod settings;
pub(crate) mod values;

/// Declares two tests of each property: one with few seeds, and one with many for `make test-long`.
macro_rules! property_tests {
    ($($module:ident::$property:ident: $quick:literal, $long:literal;)*) => {
        $(#[test]
        fn $property() {
            $module::$property($quick);
        })*

        mod slow_sweeps {
            $(#[test]
            #[ignore = "slow: make test-long runs it"]
            fn $property() {
                super::$module::$property($long);
            })*
        }
    };
}

property_tests! {
    databases::one_primary_remains_and_only_asynchronous_writes_are_lost: 60, 2_000;
    requests::every_design_recovers_from_every_fault: 15, 3_000;
    requests::without_faults_nothing_fails_and_each_job_takes_effect_once: 15, 3_000;
    requests::every_request_ends_once_and_every_error_has_its_reason: 80, 4_000;
    parts::rewiring_loses_no_request_and_ends_as_the_written_design: 8, 300;

    settings::a_change_before_the_load_equals_the_same_value_from_the_start: 30, 10_000;
    settings::a_setting_that_gets_a_warning_has_no_effect: 25, 2_000;
    settings::a_well_formed_design_has_no_idle_component: 200, 5_000;
}
